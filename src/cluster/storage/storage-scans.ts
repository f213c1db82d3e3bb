import { Refused } from '../../core/errors.ts'
import type { ProxmoxWriter, Scan } from '../../proxmox/port.ts'
import type { StorageParams } from './storage-params.ts'

interface PlannedStorage {
  id: string
  type: string
  params: StorageParams
  /** The node that scans. */
  node: string
}

/** How to find out whether something exists before it becomes a storage. */
interface Rule {
  scan: Scan
  /** Where to scan. Absent: the node itself. */
  at?: (params: StorageParams) => StorageParams
  /** The parameter with the name that must exist. */
  name: string
  /** The refusal if it does not. */
  code: string
}

const volumeGroup: Rule = { scan: 'lvm', name: 'vgname', code: 'no-group' }
const thinPool: Rule = {
  ...{ scan: 'lvmthin', name: 'thinpool', code: 'no-thin-pool' },
  at: ({ vgname = '' }) => ({ vg: vgname }),
}
const share: Rule = { scan: 'cifs', at: ({ server = '' }) => ({ server }), name: 'share', code: 'no-share' }

const rules: Readonly<Record<string, readonly Rule[]>> = {
  nfs: [{ scan: 'nfs', at: ({ server = '' }) => ({ server }), name: 'export', code: 'no-export' }],
  iscsi: [{ scan: 'iscsi', at: ({ portal = '' }) => ({ portal }), name: 'target', code: 'no-target' }],
  lvm: [volumeGroup],
  lvmthin: [volumeGroup, thinPool],
  zfspool: [{ scan: 'zfs', name: 'pool', code: 'no-pool' }],
}

type Scans = Pick<ProxmoxWriter, 'scanStorage'>

/**
 * Refuses a name that the server or node does not have, and lists those that exist. If the server does not answer,
 * Proxmox's own error is shown instead. The volume group of a new LUN does not exist yet.
 * @throws Refused with the code of a rule
 */
export async function refuseMissing(proxmox: Scans, planned: PlannedStorage): Promise<void> {
  if (planned.params.base !== undefined) return
  for (const rule of rules[planned.type] ?? []) {
    const missing = await findMissing(proxmox, rule, planned)
    if (missing) throw missing
  }
}

/**
 * The error for a missing CIFS share, after Proxmox has refused it. A scan without a user may not see all shares, so it
 * does not run earlier. It never sends the password, since nodes write it into their access log.
 */
export const findMissingShare = async (proxmox: Scans, planned: PlannedStorage): Promise<Refused | undefined> =>
  planned.type === 'cifs' ? findMissing(proxmox, share, planned) : undefined

async function findMissing(proxmox: Scans, rule: Rule, { id, node, params }: PlannedStorage) {
  const { scan, at, name, code } = rule
  const available = await proxmox.scanStorage(node, scan, at?.(params)).catch(() => undefined)
  const wanted = String(params[name])
  if (!available || available.includes(wanted) || (scan === 'cifs' && available.length === 0)) return undefined
  // NFS can also mount a directory below an export, and the root of all exports.
  const isBelow = (path: string) => wanted.startsWith(path.replace(/\/?$/, '/'))
  if (scan === 'nfs' && (wanted === '/' || available.some(isBelow))) return undefined
  return new Refused(code, {
    ...{ id, wanted, server: String(params.server ?? params.portal ?? node), vg: String(params.vgname) },
    ...{ there: available.join(', ') || '-', first: available[0] ?? 'NAME' },
  })
}
