/**
 * Checks that what a new storage names really exists, such as an NFS export, an iSCSI target or a ZFS pool.
 *
 * Proxmox's "scan" calls list what a server or a node offers. With that list, a mistyped export is refused with the
 * names that exist. A scan that fails refuses nothing, because the job later checks that the storage is active.
 */
import { UserError } from '../../core/errors.ts'
import { bestEffort } from '../../core/observed.ts'
import type { ProxmoxWriter, Scan } from '../../proxmox/port.ts'
import type { StorageParams } from './storage-params.ts'

interface PlannedStorage {
  id: string
  type: string
  params: StorageParams
  /** The node that scans. */
  node: string
}

interface ExistenceCheck {
  scan: Scan
  /** The parameters of a scan that looks elsewhere than at the node itself. */
  scanParams?: (params: StorageParams) => StorageParams
  /** The parameter of the storage that the scan must list. */
  param: string
  refusal: 'no-group' | 'no-pool' | 'no-thin-pool' | 'no-export' | 'no-share' | 'no-target'
}

const volumeGroupCheck: ExistenceCheck = { scan: 'lvm', param: 'vgname', refusal: 'no-group' }
const zfsPoolCheck: ExistenceCheck = { scan: 'zfs', param: 'pool', refusal: 'no-pool' }
const thinPoolCheck: ExistenceCheck = {
  scan: 'lvmthin',
  scanParams: ({ vgname = '' }) => ({ vg: vgname }),
  param: 'thinpool',
  refusal: 'no-thin-pool',
}
const exportCheck: ExistenceCheck = {
  scan: 'nfs',
  scanParams: ({ server = '' }) => ({ server }),
  param: 'export',
  refusal: 'no-export',
}
const shareCheck: ExistenceCheck = {
  scan: 'cifs',
  scanParams: ({ server = '' }) => ({ server }),
  param: 'share',
  refusal: 'no-share',
}
const targetCheck: ExistenceCheck = {
  scan: 'iscsi',
  scanParams: ({ portal = '' }) => ({ portal }),
  param: 'target',
  refusal: 'no-target',
}

const checksByType: Readonly<Record<string, readonly ExistenceCheck[]>> = {
  nfs: [exportCheck],
  iscsi: [targetCheck],
  lvm: [volumeGroupCheck],
  lvmthin: [volumeGroupCheck, thinPoolCheck],
  zfspool: [zfsPoolCheck],
}

type StorageScanner = Pick<ProxmoxWriter, 'scanStorage'>

/**
 * Refuses a name that the server or node does not have, and lists those that exist. If the server does not answer,
 * Proxmox's own error is shown instead.
 * @throws UserError with the code of a check
 */
export async function refuseMissing(proxmox: StorageScanner, planned: PlannedStorage): Promise<void> {
  // The volume group on a new LUN does not exist yet.
  if (planned.params.base !== undefined) return

  for (const check of checksByType[planned.type] ?? []) {
    const refusal = await findRefusal(proxmox, check, planned)
    if (refusal) throw refusal
  }
}

/**
 * The error for a missing CIFS share, after Proxmox has refused it. A scan without a user may not see all shares, so it
 * does not run earlier. It never sends the password, since nodes write it into their access log.
 */
export const findMissingShare = async (
  proxmox: StorageScanner,
  planned: PlannedStorage,
): Promise<UserError | undefined> => (planned.type === 'cifs' ? findRefusal(proxmox, shareCheck, planned) : undefined)

async function findRefusal(
  proxmox: StorageScanner,
  { scan, scanParams, param, refusal }: ExistenceCheck,
  { id, node, params }: PlannedStorage,
): Promise<UserError | undefined> {
  const available = await bestEffort(
    proxmox.scanStorage(node, scan, scanParams?.(params)),
    'the job checks that the storage is active',
  )
  const wanted = String(params[param])
  if (!available || mayExist(scan, wanted, available)) return undefined

  return new UserError(refusal, {
    id,
    wanted,
    server: String(params.server ?? params.portal ?? node),
    vg: String(params.vgname),
    there: available.join(', ') || '-',
    first: available[0] ?? 'NAME',
  })
}

function mayExist(scan: Scan, wanted: string, available: readonly string[]): boolean {
  if (available.includes(wanted)) return true
  if (scan === 'cifs') return available.length === 0
  if (scan !== 'nfs') return false

  // NFS can also mount a directory below an export, and the root of all exports.
  return wanted === '/' || available.some((path) => wanted.startsWith(path.replace(/\/?$/, '/')))
}
