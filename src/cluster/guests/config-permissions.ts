/**
 * Lists the privileges that Proxmox requires to set or remove each key of a guest's configuration.
 *
 * A single API call edits all keys, but Proxmox checks each key separately: `memory` needs `VM.Config.Memory`, while
 * `net0` needs `VM.Config.Network`. Commands declare which keys they change, so that a token or user who is granted the
 * rights for one command gets no more than that command needs.
 */
import { narrowWorker, type Permission } from '../../core/permissions.ts'
import type { Worker } from '../../core/worker.ts'
import { diskPermissions } from './guest-job.ts'

const onGuest = (privilege: string): Permission => ({ path: '/vms/{vmid}', privileges: [privilege] })

/**
 * The privileges for each key. Numbered keys are listed without their number, so `net` covers `net0`, `net1` and so on.
 */
export const permissionsByConfigKey = {
  cores: [onGuest('VM.Config.CPU')],
  cpu: [onGuest('VM.Config.CPU')],
  memory: [onGuest('VM.Config.Memory')],
  balloon: [onGuest('VM.Config.Memory')],

  name: [onGuest('VM.Config.Options')],
  description: [onGuest('VM.Config.Options')],
  tags: [onGuest('VM.Config.Options')],
  onboot: [onGuest('VM.Config.Options')],
  // For VMs, Proxmox also requires `Sys.Modify` on `/`. We leave that out, because `access grant` would give it to
  // everyone who may use `vm set`.
  startup: [onGuest('VM.Config.Options')],
  agent: [onGuest('VM.Config.Options')],
  protection: [onGuest('VM.Config.Options')],
  // List both, because qemu-server treats the boot order as a disk option and our simulator as a general one.
  boot: [onGuest('VM.Config.Disk'), onGuest('VM.Config.Options')],

  ciuser: [onGuest('VM.Config.Cloudinit')],
  sshkeys: [onGuest('VM.Config.Cloudinit')],

  // Proxmox treats a container's name as a network setting.
  hostname: [onGuest('VM.Config.Network')],
  ipconfig: [onGuest('VM.Config.Network')],
  // Since Proxmox VE 8, access to the bridge is checked too, even when a card is being removed.
  net: [onGuest('VM.Config.Network'), { path: '/sdn/zones/{zone}', privileges: ['SDN.Use'], since: 8 }],

  scsi: diskPermissions,
  virtio: diskPermissions,
  sata: diskPermissions,
  ide: diskPermissions,
  mp: diskPermissions,
  efidisk: diskPermissions,
  tpmstate: diskPermissions,
} satisfies Record<string, readonly Permission[]>

export type ConfigKey = keyof typeof permissionsByConfigKey

/** The keys of a VM's data disks and of a container's mount points. */
export const dataDiskKeys: readonly ConfigKey[] = ['scsi', 'virtio', 'sata', 'ide', 'mp']

/**
 * Narrows a worker's permissions to those for `keys`, for use in a command's `workers` list. Without this, the command
 * would be reported as needing the privileges for all keys.
 * @param worker the `guest-config` worker
 */
export function limitToKeys(
  worker: Pick<Worker, 'permissions'>,
  keys: readonly ConfigKey[],
): Pick<Worker, 'permissions'> {
  const permissions = keys.flatMap((key): readonly Permission[] => permissionsByConfigKey[key])
  return narrowWorker(worker, permissions)
}
