/**
 * The privileges that Proxmox requires to set or remove each key of a guest's configuration.
 *
 * One API call edits all keys, but Proxmox checks each by its kind: `memory` needs VM.Config.Memory, and `net0` needs
 * VM.Config.Network. Commands declare the keys that they change, so that a token, or a person who is granted the rights
 * for one command, gets no more than that command needs.
 */
import { narrowWorker, type Permission } from '../../core/permissions.ts'
import type { Worker } from '../../core/worker.ts'
import { diskPermissions } from './guest-job.ts'

const onGuest = (privilege: string): Permission => ({ path: '/vms/{vmid}', privileges: [privilege] })

/** Numbered keys are listed without their number: `net` stands for `net0`, `net1` and so on. */
export const permissionsByConfigKey = {
  cores: [onGuest('VM.Config.CPU')],
  cpu: [onGuest('VM.Config.CPU')],
  memory: [onGuest('VM.Config.Memory')],
  balloon: [onGuest('VM.Config.Memory')],

  name: [onGuest('VM.Config.Options')],
  tags: [onGuest('VM.Config.Options')],
  onboot: [onGuest('VM.Config.Options')],
  // For a VM Proxmox also asks for Sys.Modify on `/`. It is not listed: `access grant` would hand it to all who may use `vm set`.
  startup: [onGuest('VM.Config.Options')],
  agent: [onGuest('VM.Config.Options')],
  protection: [onGuest('VM.Config.Options')],
  // qemu-server counts the boot order among the disk options, and the simulator among the general ones.
  boot: [onGuest('VM.Config.Disk'), onGuest('VM.Config.Options')],

  ciuser: [onGuest('VM.Config.Cloudinit')],
  sshkeys: [onGuest('VM.Config.Cloudinit')],

  // The name of a container is a network setting for Proxmox.
  hostname: [onGuest('VM.Config.Network')],
  ipconfig: [onGuest('VM.Config.Network')],
  // Proxmox also checks the bridge of a card that is removed.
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
 * An entry for the `workers` of a command that changes only these keys. Without it, the command is said to need the
 * privileges for all keys.
 * @param worker `guest-config`
 */
export function limitToKeys(
  worker: Pick<Worker, 'permissions'>,
  keys: readonly ConfigKey[],
): Pick<Worker, 'permissions'> {
  const permissions = keys.flatMap((key): readonly Permission[] => permissionsByConfigKey[key])
  return narrowWorker(worker, permissions)
}
