/**
 * Shared code for the workers that restore a backup: the job payload, the API parameters and the root login.
 *
 * Proxmox treats a restore as creating a guest from an archive. With an API token, it rejects or drops settings that
 * give access to the node, such as bind mounts, `lxc.*` lines and USB devices. If the payload lists any in
 * `rootOnlyKeys`, we restore as root@pam instead.
 *
 * Sessions aren't stored, so after a crash the job logs in again and looks for its restore among that login's tasks
 * instead of starting a second one. Bind mounts are added after the restore, unless they are already configured.
 */
import { z } from 'zod'
import { interpolate } from '../../core/language.ts'
import { quoteForShell, shellOptions } from '../../core/shell.ts'
import type { RunContext } from '../../core/worker.ts'
import type { Params } from '../../proxmox/http/params.ts'
import type { GuestConfig, GuestRef } from '../../proxmox/port.ts'
import { parseConfig } from '../guests/config/parse.ts'
import { shellNextVmid } from '../guests/create/choose-vmid.ts'
import { createGuest } from '../guests/create/create-guest.ts'
import { nameKey } from '../guests/guest.ts'
import { createPermissions } from '../guests/guest-job.ts'
import { logInAsRoot, readRootPassword } from '../hosts/root-login.ts'
import { backupPermissions } from './backups.ts'
import { CustomTaskSteps } from './task-steps.ts'

/** The key of the step that adds the bind mounts, which running jobs have stored. The restore itself uses 1 and up. */
const bindMountsKey = 0

/** What to restore, and where. */
export const RestorePayload = z.object({
  volid: z.string(),
  kind: z.enum(['qemu', 'lxc']),
  name: z.string(),
  node: z.string(),
  /** The storage for all disks. If omitted, each disk goes back to the storage that it was on. */
  storage: z.string().optional(),
  /** A container's volumes by configuration key. Needed when `storage` alone would put them all on one storage. */
  mounts: z.record(z.string(), z.string()).optional(),
  /** Bind mounts to add after a restore with `mounts`. If they were passed to the restore, it would write to them. */
  hostMounts: z.record(z.string(), z.string()).optional(),
  /** The settings that only root@pam can restore. If there are any, the job logs in as root. */
  rootOnlyKeys: z.array(z.string()).optional(),
})
export type RestorePayload = z.output<typeof RestorePayload>

type Context<Step extends string, Payload = RestorePayload> = Omit<
  RunContext<Payload, { steps: Record<Step, string>; done: string }>,
  'translate'
>

export const restorePermissions = [...backupPermissions, ...createPermissions]

/** A pseudo-key that represents all of a container's raw `lxc.*` lines. */
export const lxcLinesKey = 'lxc.*'

/**
 * Returns the keys of the settings that Proxmox would reject or drop in a restore with an API token. This includes
 * mapped devices, because Quorum's role doesn't have `Mapping.Use`.
 */
export function findRootOnlyKeys(kind: GuestRef['kind'], config: GuestConfig): string[] {
  const { devices, hostPaths, lxcLines } = parseConfig(config)
  if (kind === 'qemu') {
    return devices
      .filter((device) => device.kind !== 'virtual' && /^(?:usb|hostpci|virtiofs)/.test(device.key))
      .map(({ key }) => key)
  }

  const keys = hostPaths.map(({ key }) => key)
  return lxcLines.length > 0 ? [...keys, lxcLinesKey] : keys
}

export const needsRoot = ({ rootOnlyKeys = [] }: RestorePayload): boolean => rootOnlyKeys.length > 0

export const restoreParams = ({ kind, volid, storage, mounts }: RestorePayload): Params =>
  // The container API has no `archive` parameter. It takes the backup as `ostemplate`, with `restore` set.
  kind === 'qemu' ? { archive: volid, storage } : { ostemplate: volid, restore: true, storage, ...mounts }

/** Builds the equivalent shell command for the restore. If `vmid` is undefined, the command has a placeholder. */
export function restoreLine(order: RestorePayload, vmid: number | undefined, options: Params): string {
  const { kind, volid, storage, mounts, hostMounts = {} } = order
  const allOptions = shellOptions({ storage, ...mounts, ...options })
  if (kind === 'qemu') return `qmrestore ${quoteForShell(volid)} ${vmid ?? shellNextVmid} ${allOptions}`

  const source = `${quoteForShell(volid)} ${allOptions}`
  if (Object.keys(hostMounts).length === 0) return `pct restore ${vmid ?? shellNextVmid} ${source}`
  return `vmid=${vmid ?? shellNextVmid} && pct restore $vmid ${source} && pct set $vmid ${shellOptions(hostMounts)}`
}

/**
 * Calls `restore` with the API token, or logged in as root@pam if the backup needs that. In the latter case, it also
 * adds the bind mounts afterwards.
 * @throws UserError the errors of `logInAsRoot`
 */
export async function withRestoreRights<Step extends string, Payload extends RestorePayload>(
  context: Context<Step, Payload>,
  stepName: Step,
  restore: (context: Context<Step, Payload>) => Promise<GuestRef>,
): Promise<GuestRef> {
  const { payload, job, root, step } = context
  if (!needsRoot(payload)) return restore(context)

  const loginTarget = { host: payload.node, cluster: job.cluster }
  const proxmox = await logInAsRoot(root, loginTarget, await readRootPassword(context, stepName, loginTarget))

  try {
    // Pass the root client as `by`, so that `step.startTask` looks for an earlier attempt among root's tasks.
    const rootSteps = new CustomTaskSteps(step, {
      startTask: (name, task, key) => step.startTask(name, { ...task, by: proxmox }, key),
    })
    const guest = await restore({ ...context, proxmox, step: rootSteps })

    // Add the bind mounts. `step.change` sends nothing if the guest has them all, which is also the case if there are
    // none.
    const { hostMounts = {} } = payload
    const isDone = async (): Promise<boolean> => {
      const config = await proxmox.guestConfig(guest)
      return Object.keys(hostMounts).every((key) => key in config)
    }
    const send = (): Promise<unknown> => proxmox.updateGuest(guest, hostMounts)
    const call = 'PUT /nodes/{node}/lxc/{vmid}/config'
    await step.change(stepName, { call, id: String(guest.vmid), isDone, send }, bindMountsKey)
    return guest
  } finally {
    await proxmox.close()
  }
}

/**
 * Restores a backup as a new guest. The copy may have the original's IP address and must not be started by accident, so
 * we replace its tags and turn off starting at boot.
 */
export function restoreCopy(
  context: Context<
    'choose' | 'create',
    RestorePayload & { vmid?: number | undefined; keepsMacs?: boolean | undefined }
  >,
  extraTags: readonly string[] = [],
): Promise<GuestRef> {
  const { kind, name, keepsMacs } = context.payload
  const tags = ['restored', ...extraTags].join(';')
  // `unique` makes Proxmox generate new MAC addresses.
  const copyParams = { [nameKey(kind)]: name, unique: !keepsMacs, onboot: false, protection: false, tags }
  const params = { ...restoreParams(context.payload), ...copyParams }
  return withRestoreRights<'choose' | 'create', typeof context.payload>(context, 'create', (authorizedContext) =>
    createGuest(authorizedContext, { kind, action: 'restore', params }),
  )
}

/** Reads the restored guest's configuration, and returns a warning if any of the root-only settings are missing. */
export async function warnOfMissingSettings(
  { payload, proxmox, strings }: Pick<Context<never>, 'payload' | 'proxmox' | 'strings'>,
  guest: GuestRef,
): Promise<string[]> {
  const { rootOnlyKeys = [] } = payload
  if (rootOnlyKeys.length === 0) return []

  const restored = findRootOnlyKeys(guest.kind, await proxmox.guestConfig(guest))
  const missing = rootOnlyKeys.filter((key) => !restored.includes(key))
  return missing.length === 0 ? [] : [interpolate(strings.backups.notRestored, { keys: missing.join(', ') })]
}
