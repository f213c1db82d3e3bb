/**
 * What the workers that restore a backup share: the payload, the parameters of the call, and the rights with which it
 * is sent.
 *
 * For Proxmox a restore is the creation of a guest from an archive. With an API token it fails on, or drops, settings
 * that reach into the node, such as bind mounts, `lxc.*` lines and USB devices. An order that names them in
 * `rootOnlyKeys` is restored as root@pam.
 *
 * After a crash the job logs in again, since no session is stored, and finds its restore task among those of that login
 * instead of starting a second one. Bind mounts are added afterwards, unless the configuration has them already.
 */
import { z } from 'zod'
import { UserError } from '../../core/errors.ts'
import { interpolate } from '../../core/language.ts'
import { quoteForShell, shellOptions } from '../../core/shell.ts'
import type { RunContext } from '../../core/worker.ts'
import type { Params } from '../../proxmox/http/params.ts'
import type { GuestConfig, GuestRef } from '../../proxmox/port.ts'
import { parseConfig } from '../guests/config/parse.ts'
import { createGuest, shellNextVmid } from '../guests/create/create-guest.ts'
import { nameKey } from '../guests/guest.ts'
import { createPermissions } from '../guests/guest-job.ts'
import { logInAsRoot, readRootPassword } from '../hosts/root-login.ts'
import { backupId, backupPermissions } from './backups.ts'

/** The restore itself uses the iterations from 1, so this change is stored before them. */
const configIteration = 0

/** What to restore, and where. */
export const RestorePayload = z.object({
  volid: z.string(),
  kind: z.enum(['qemu', 'lxc']),
  name: z.string(),
  node: z.string(),
  /** Without a storage, each disk goes to the storage that it was on. */
  storage: z.string().optional(),
  /** The volumes of a container, where `storage` alone would put them all on one storage. */
  mounts: z.record(z.string(), z.string()).optional(),
  /** The bind mounts to add to `mounts` afterwards. As parameters of the restore, they would be written to. */
  hostMounts: z.record(z.string(), z.string()).optional(),
  /** The settings for which root@pam makes the restore. */
  rootOnlyKeys: z.array(z.string()).optional(),
})
export type RestorePayload = z.output<typeof RestorePayload>

type Context<Step extends string, Payload = RestorePayload> = Omit<
  RunContext<Payload, { steps: Record<Step, string>; done: string }>,
  'translate'
>

export const restorePermissions = [...backupPermissions, ...createPermissions]

/** Stands for all raw LXC lines of a container. */
export const lxcLinesKey = 'lxc.*'

/** The settings that make a restore by token fail, or that it drops. Quorum's role lacks `Mapping.Use` for mapped devices. */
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
  kind === 'qemu' ? { archive: volid, storage } : { ostemplate: volid, restore: true, storage, ...mounts }

/** The shell command that makes the same restore. */
export function restoreLine(order: RestorePayload, vmid: number | undefined, options: Params): string {
  const { kind, volid, storage, mounts, hostMounts = {} } = order
  const allOptions = shellOptions({ storage, ...mounts, ...options })
  if (kind === 'qemu') return `qmrestore ${quoteForShell(volid)} ${vmid ?? shellNextVmid} ${allOptions}`

  const source = `${quoteForShell(volid)} ${allOptions}`
  if (Object.keys(hostMounts).length === 0) return `pct restore ${vmid ?? shellNextVmid} ${source}`
  return `vmid=${vmid ?? shellNextVmid} && pct restore $vmid ${source} && pct set $vmid ${shellOptions(hostMounts)}`
}

/**
 * Calls `restore` with the rights that the backup needs: those of the token, or those of root@pam.
 * @throws UserError as `logInAsRoot`
 */
export async function withRestoreRights<Step extends string, Payload extends RestorePayload>(
  context: Context<Step, Payload>,
  step: Step,
  restore: (context: Context<Step, Payload>) => Promise<GuestRef>,
): Promise<GuestRef> {
  const { payload, job, root, startTaskOnce, applyOnce } = context
  if (!needsRoot(payload)) return restore(context)

  const loginTarget = { host: payload.node, cluster: job.cluster }
  const proxmox = await logInAsRoot(root, loginTarget, await readRootPassword(context, step, loginTarget)).catch(
    (error) => {
      // Programs know this cause in a restore by a code and values of its own.
      const hasSecondFactor = error instanceof UserError && error.code === 'root-second-factor'
      // A renamed archive may not have its VMID in the usual place.
      const vmid = /(?:vzdump-\w+-|\/(?:vm|ct)\/)(\d+)/.exec(payload.volid)?.[1] ?? 'VMID'
      const values = { place: payload.node, vmid, id: backupId(payload) }
      throw hasSecondFactor ? new UserError('second-factor-in-job', values).withCode('restore-second-factor') : error
    },
  )

  try {
    const guest = await restore({
      ...context,
      proxmox,
      startTaskOnce: (name, options, iteration) => startTaskOnce(name, { ...options, by: proxmox }, iteration),
    })

    const { hostMounts = {} } = payload
    const isDone = async (): Promise<boolean> => {
      const config = await proxmox.guestConfig(guest)
      return Object.keys(hostMounts).every((key) => key in config)
    }
    const send = (): Promise<unknown> => proxmox.updateGuest(guest, hostMounts)
    await applyOnce(
      step,
      { call: 'PUT /nodes/{node}/lxc/{vmid}/config', id: String(guest.vmid), isDone, send },
      configIteration,
    )
    return guest
  } finally {
    await proxmox.close()
  }
}

/**
 * Restores a backup as a new guest. It may have the IP address of the original, so nothing must start it by accident: it gets
 * neither the original's tags nor its start at boot.
 */
export function restoreCopy(
  context: Context<
    'choose' | 'create',
    RestorePayload & { vmid?: number | undefined; keepsMacs?: boolean | undefined }
  >,
  moreTags: readonly string[] = [],
): Promise<GuestRef> {
  const { kind, name, keepsMacs } = context.payload
  const tags = ['restored', ...moreTags].join(';')
  const copy = { [nameKey(kind)]: name, unique: !keepsMacs, onboot: false, protection: false, tags }
  const params = { ...restoreParams(context.payload), ...copy }
  return withRestoreRights<'choose' | 'create', typeof context.payload>(context, 'create', (authorizedContext) =>
    createGuest(authorizedContext, { kind, action: 'restore', params }),
  )
}

/** Reads the restored guest back, and warns of the settings for root that it lacks. */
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
