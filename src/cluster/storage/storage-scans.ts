/**
 * Checks that whatever a new storage refers to really exists, such as an NFS export, iSCSI target or ZFS pool.
 *
 * Proxmox's scan endpoints list what a server or node offers, so we can reject a mistyped export and show the valid
 * ones. If the scan itself fails we let the job continue, because it later checks that the storage is active.
 */
import { UserError } from '../../core/errors.ts'
import { bestEffort } from '../../core/observed.ts'
import type { ProxmoxWriter, Scan } from '../../proxmox/port.ts'
import type { StorageParams } from './storage-params.ts'

interface PlannedStorage {
  id: string
  type: string
  params: StorageParams
  /** The node that performs the scan. */
  node: string
}

interface ExistenceCheck {
  scan: Scan
  /** Builds the scan's parameters, such as the server to query. Omitted if the scan needs none. */
  scanParams?: (params: StorageParams) => StorageParams
  /** The storage parameter whose value must appear in the scan's results. */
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
 * Throws if the server or node doesn't have the export, target, group or pool, and lists the ones it does have. If the
 * server doesn't respond, this passes, and the user sees Proxmox's own error later.
 * @throws UserError with the `refusal` code of the failed check.
 */
export async function refuseMissing(proxmox: StorageScanner, planned: PlannedStorage): Promise<void> {
  // Skip the checks for a volume group that is about to be created on a LUN.
  if (planned.params.base !== undefined) return

  for (const check of checksByType[planned.type] ?? []) {
    const refusal = await runExistenceCheck(proxmox, check, planned)
    if (refusal) throw refusal
  }
}

/**
 * Returns an error if the CIFS share doesn't exist. Call this only after Proxmox has rejected the storage, because an
 * anonymous scan may not see all shares. We never scan with the password, since nodes write it to their access log.
 */
export const findMissingShare = async (
  proxmox: StorageScanner,
  planned: PlannedStorage,
): Promise<UserError | undefined> =>
  planned.type === 'cifs' ? runExistenceCheck(proxmox, shareCheck, planned) : undefined

async function runExistenceCheck(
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
  // An empty list proves nothing, because the server may hide its shares from an anonymous scan.
  if (scan === 'cifs') return available.length === 0
  if (scan !== 'nfs') return false

  // NFS can also mount a subdirectory of an export, or the root of all exports.
  return wanted === '/' || available.some((path) => wanted.startsWith(path.replace(/\/?$/, '/')))
}
