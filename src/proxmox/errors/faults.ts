/**
 * Recognizes the Proxmox errors that callers handle differently from other failures.
 *
 * Proxmox reports most errors as status 500 with an English sentence, so the text is the only way to tell them apart.
 * Code outside src/proxmox/ calls these functions instead of searching that text. If Proxmox rewords a message, there
 * is then only one folder to update.
 */
import { PveError } from './errors.ts'

/** Returns whether Proxmox responded with an error whose text matches the pattern. */
const hasText = (error: unknown, pattern: RegExp): boolean => error instanceof PveError && pattern.test(error.text)

/** Returns whether the requested object, such as a guest, storage or volume, doesn't exist. */
export const isMissingObject = (error: unknown): boolean => hasText(error, /does not exist/)

/** Returns whether the node has no configuration for the guest, because the guest has migrated or was deleted. */
export const isMissingGuestConfig = (error: unknown): boolean => hasText(error, /^Configuration file .* does not exist/)

/** Returns whether the request needs a program, such as the ZFS tools, that isn't installed on the node. */
export const isMissingProgram = (error: unknown): boolean => hasText(error, /not installed/)

/** Returns whether Proxmox denied the request because the token lacks this privilege. */
export const isMissingPrivilege = (error: unknown, privilege: string): boolean =>
  error instanceof PveError && error.status === 403 && error.text.includes(privilege)

/**
 * Why a request to a VM's guest agent failed. `old-proxmox` means that Proxmox asks for `VM.Monitor`, which guards the
 * agent before version 9. `privilege` is any other missing privilege.
 */
type AgentFault = 'old-proxmox' | 'privilege' | 'no-agent' | 'agent-not-running' | 'vm-not-running' | 'other'

export function readAgentFault(error: unknown): AgentFault {
  if (isMissingPrivilege(error, 'VM.Monitor')) return 'old-proxmox'
  if (error instanceof PveError && error.status === 403) return 'privilege'
  if (hasText(error, /^No QEMU guest agent configured/)) return 'no-agent'
  if (hasText(error, /^QEMU guest agent is not running/)) return 'agent-not-running'
  if (hasText(error, /^VM \d+ is not running/)) return 'vm-not-running'
  return 'other'
}

/**
 * The stage at which Proxmox failed while it was adding a storage, which tells us what it may have left behind. A LUN
 * is a disk on a SAN, such as an iSCSI target.
 */
type StorageAddStage = 'after-mount' | 'before-lun-write' | 'after-lun-write' | 'unknown'

/** The errors that Proxmox raises before it opens a LUN for writing. */
const errorsBeforeLunWrite =
  /already used by volume group|already defined|got lock request timeout|no quorum|is not online/

/**
 * Returns how far Proxmox got in adding a storage. It mounts a share before it creates directories there, and it clears
 * the first sector of a LUN before it runs `pvcreate` and `vgcreate`.
 */
export function readStorageAddStage(error: PveError): StorageAddStage {
  if (hasText(error, /(?:content directory '|mkdir )\/mnt\/pve\//)) return 'after-mount'
  if (hasText(error, errorsBeforeLunWrite)) return 'before-lun-write'
  if (hasText(error, /\b(?:pvcreate|vgcreate) /)) return 'after-lun-write'
  return 'unknown'
}
