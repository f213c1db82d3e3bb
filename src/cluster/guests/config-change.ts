/**
 * Shared planning for the commands that edit a guest's configuration, such as its memory, disks or network cards.
 *
 * A command lists the values that it wants, such as `memory` = `4096`. We drop those that the guest already has, and
 * queue the rest as a single job. If a running guest can't apply a change, Proxmox keeps it as "pending" until the next
 * start, so a value that is already set may still need a reboot.
 *
 * The job includes the `digest`, Proxmox's checksum of the configuration that we planned from, so that Proxmox can
 * detect edits made in the meantime.
 */
import { z } from 'zod'
import { answer, type Plan } from '../../core/command.ts'
import { UserError } from '../../core/errors.ts'
import { interpolate } from '../../core/language.ts'
import { shellOptions } from '../../core/shell.ts'
import type { JobRequest } from '../../core/worker.ts'
import type { Params } from '../../proxmox/http/params.ts'
import type { GuestConfig } from '../../proxmox/port.ts'
import { type GuestFacts, guestTitle } from './guest.ts'
import { type GuestPlan, mergeValues, type PlanTextKey, planGuestJob, type WithStrings } from './guest-command.ts'
import { GuestId, rebootButtons, toGuestId } from './guest-job.ts'
import { describePoolMove, listPoolShellLines, PoolMove } from './settings/pool.ts'

export const ConfigChange = z.object({
  key: z.string(),
  /** The value to send to Proxmox. If omitted, the key is removed. */
  value: z.string().optional(),
  /** Set for a new disk or network card, whose stored value differs because Proxmox picks the volume or MAC address. */
  isNewDevice: z.boolean().optional(),
  /** `label`, `before` and `after` are shown to the user, for example as `Memory`, `2 GiB` and `4 GiB`. */
  label: z.string(),
  before: z.string(),
  after: z.string(),
})
export type ConfigChange = z.output<typeof ConfigChange>

/** The payload of the `guest-config` worker. */
export const ConfigPayload = GuestId.extend({
  digest: z.string().optional(),
  changes: z.array(ConfigChange),
  poolMove: PoolMove.optional(),
})
export type ConfigPayload = z.output<typeof ConfigPayload>

type ConfigPlan<Name extends string> = Omit<GuestPlan<Name>, 'shell' | 'fields'> & {
  changes: ConfigChange[]
  poolMove?: PoolMove | undefined
}

/**
 * Returns whether a configuration (including its pending values) already has this change. Ignores the order of the
 * options within a value, because Proxmox sorts them.
 */
export function hasChange(config: GuestConfig, { key, value, isNewDevice }: ConfigChange): boolean {
  if (isNewDevice) return config[key] !== undefined
  // Notes are free text, in which the order matters. Proxmox may add a final line break.
  if (key === 'description') return (config[key] ?? '').trim() === (value ?? '')

  const separator = key === 'tags' ? ';' : ','
  const sortOptions = (text = '') => text.trim().split(separator).sort().join()
  return sortOptions(config[key]) === sortOptions(value)
}

/** Converts changes to API parameters. Proxmox takes the keys to remove as one list, as in `delete: 'net1,tags'`. */
export function paramsOfChanges(changes: readonly ConfigChange[]): Params {
  const removedKeys = changes.filter(({ value }) => value === undefined).map(({ key }) => key)
  return {
    ...Object.fromEntries(changes.map(({ key, value }) => [key, value])),
    delete: removedKeys.join(',') || undefined,
  }
}

/**
 * Plans a job for the changes that the guest doesn't have yet, or replies that everything is already set.
 * @param worker the `guest-config` worker
 */
export async function planConfigChanges<Name extends string = never>(
  context: WithStrings<PlanTextKey, 'guest' | 'newValues' | NoInfer<Name>>,
  facts: GuestFacts,
  worker: { job(payload: ConfigPayload): JobRequest },
  { changes: wantedChanges, poolMove, ...plan }: ConfigPlan<Name>,
): Promise<Plan> {
  const { guest, config, tool } = facts
  const changes = wantedChanges.filter((change) => !hasChange(config, change))

  if (changes.length === 0 && !poolMove) {
    const { strings } = context
    // `config` includes pending values, so check whether the guest still needs a reboot to get them.
    const pending = await context.proxmox.pendingChanges(guest, { signal: context.signal })
    const isPending = pending.some(({ key }) => wantedChanges.some((change) => change.key === key))
    const title = interpolate(strings.guests[isPending ? 'alreadyPending' : 'alreadySet'], { guest: guestTitle(guest) })
    return answer({ title, state: 'ok', actions: isPending ? rebootButtons(guest.vmid, strings) : [] })
  }

  const payload: ConfigPayload = { ...toGuestId(guest), digest: config.digest, changes }
  const fields = changes.map(({ label, before, after }) => ({ name: label, value: `${before} → ${after}` }))
  const shellLines = changes.length > 0 ? [`${tool} set ${guest.vmid} ${shellOptions(paramsOfChanges(changes))}`] : []
  if (poolMove) {
    payload.poolMove = poolMove
    fields.push(describePoolMove(poolMove))
    shellLines.push(...listPoolShellLines(guest.vmid, poolMove))
  }

  const job = worker.job(payload)
  return planGuestJob<'newValues' | Name>(context, facts, job, {
    ...plan,
    values: mergeValues<'newValues', Name>({ newValues: changes.map(({ after }) => after).join('; ') }, plan.values),
    // Don't allow a retry when adding a device, because planning the command again would add a second one.
    isCumulative: changes.some(({ isNewDevice }) => isNewDevice),
    fields,
    shell: shellLines.join(' && '),
  })
}

/** How many numbered keys Proxmox allows for each kind of device, such as `scsi0` to `scsi30`. */
const slotCounts = { scsi: 31, virtio: 16, sata: 6, ide: 4, mp: 256, net: 32 }

/** Returns the first unused key of a kind, such as `scsi1`. Throws the user error `no-free-slot` if all are taken. */
export function freeSlot({ config, guest }: GuestFacts, bus: keyof typeof slotCounts): string {
  const slot = Array.from({ length: slotCounts[bus] }, (_, index) => `${bus}${index}`).find(
    (key) => config[key] === undefined,
  )
  if (slot === undefined) throw new UserError('no-free-slot', { bus, vmid: guest.vmid })
  return slot
}
