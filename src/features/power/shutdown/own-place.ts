/**
 * Describes, for the confirmation of `cluster shutdown`, what the shutdown does to Quorum itself.
 *
 * Quorum may run on a node or in a guest of the cluster that it shuts down; quorum.yaml says where. It must come back
 * by itself to start the other guests. So the plan warns if its guest lacks `onboot` (start when the node boots), is
 * managed by HA, or has a disk on the cluster's own Ceph.
 */
import { isOnOwnCeph } from '../../../cluster/ceph/read.ts'
import { storagesInUse } from '../../../cluster/guests/config/parse.ts'
import { hasLeftCluster } from '../../../core/evidence/node-liveness.ts'
import type { Guest, Proxmox, Resources } from '../../../proxmox/port.ts'
import type { OwnPlace } from '../power.ts'
import type { TranslateInPlan } from './plan-texts.ts'

export interface OwnShutdownNotice {
  /** There is none unless quorum.yaml names a place that runs. */
  text?: string
  warnings: string[]
}

export async function describeOwnShutdown(
  { proxmox, translate, signal }: { proxmox: Proxmox; translate: TranslateInPlan; signal: AbortSignal },
  place: OwnPlace,
  { nodes, guests }: Resources,
): Promise<OwnShutdownNotice> {
  if (place.kind === 'not-stated') return { warnings: [translate('ownNotStated')] }

  if (place.kind === 'node') {
    const node = nodes.find(
      (member) => member.name.toLowerCase() === place.node.toLowerCase() && !hasLeftCluster(member),
    )
    if (!node) return { warnings: [translate('ownMissing', { place: place.node })] }
    return { text: translate('ownNode', { node: node.name }), warnings: [] }
  }

  const guest = guests.find(({ vmid, status }) => vmid === place.vmid && status === 'running')
  if (!guest) return { warnings: [translate('ownMissing', { place: place.vmid })] }

  const values = { name: guest.name, vmid: guest.vmid, node: guest.node }
  const risks = await readRisks(proxmox, guest, signal)
  return { text: translate('ownGuest', values), warnings: risks.map((risk) => translate(risk, values)) }
}

type OwnRisk = 'ownNoBoot' | 'ownInHa' | 'ownOnCeph'

async function readRisks(proxmox: Proxmox, guest: Guest, signal: AbortSignal): Promise<OwnRisk[]> {
  const [config, storages] = await Promise.all([
    proxmox.guestConfig(guest, { signal }),
    proxmox.storageConfig({ signal }),
  ])
  const cephStorages = storages.filter(isOnOwnCeph).map(({ storage }) => storage)

  const risks: OwnRisk[] = []
  if (config.onboot !== '1') risks.push('ownNoBoot')
  if (guest.haState !== undefined && guest.haState !== 'ignored') risks.push('ownInHa')
  if (storagesInUse(config).some(({ storage }) => cephStorages.includes(storage))) risks.push('ownOnCeph')
  return risks
}
