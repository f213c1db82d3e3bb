/**
 * Describes, for the confirmation of `cluster shutdown`, what the shutdown does to Quorum itself.
 *
 * Quorum may run on a node or in a guest of the cluster that it shuts down. It must come back
 * by itself to start the other guests. So the plan warns if its guest lacks `onboot` (start when the node boots), is
 * managed by HA, or has a disk on the cluster's own Ceph.
 */
import { isOnOwnCeph } from '../../../cluster/ceph/read.ts'
import { storagesInUse } from '../../../cluster/guests/config/parse.ts'
import type { BotLocation } from '../../../cluster/hosts/own-place.ts'
import { listAbsentNodes } from '../../../core/evidence/node-liveness.ts'
import type { Guest, Proxmox, Resources } from '../../../proxmox/port.ts'
import type { TranslateInPlan } from './plan-texts.ts'

export interface OwnShutdownNotice {
  /** There is none unless Quorum was found in the cluster. */
  text?: string
  warnings: string[]
}

export async function describeOwnShutdown(
  { proxmox, translate, signal }: { proxmox: Proxmox; translate: TranslateInPlan; signal: AbortSignal },
  own: BotLocation,
  { nodes }: Resources,
): Promise<OwnShutdownNotice> {
  if (own.kind === 'not-found') return { warnings: [translate('ownNotStated')] }
  if (own.kind === 'unknown') return { warnings: [translate('ownMissing', { place: own.stated })] }
  if (listAbsentNodes(nodes).includes(own.node)) return { warnings: [translate('ownMissing', { place: own.node })] }
  if (own.kind === 'node') return { text: translate('ownNode', { node: own.node }), warnings: [] }

  const { guest } = own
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
