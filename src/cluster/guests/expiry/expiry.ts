/**
 * Reads and sets the expiry date of a temporary guest or snapshot, such as a VM that was created with `for:3d`.
 *
 * Proxmox has no field for this, so the date is a line in the description: `Quorum expiry: 2027-01-31T12:00:00.000Z`.
 * That way it stays with the guest, and an admin can see and remove it without Quorum. The job also stores a reminder
 * in Redis, which `expiry-check.ts` later uses to ask whether the guest is still needed.
 */
import { interpolate } from '../../../core/language.ts'
import { type Field, optionalField } from '../../../core/message.ts'
import type { Strings } from '../../../core/ports.ts'
import type { ChangeRequest } from '../../../core/step-runner.ts'
import { formatDuration, timestampMarkup } from '../../../core/time.ts'
import { type RunContext, wholeJobId } from '../../../core/worker.ts'
import type { GuestRef, ProxmoxWriter } from '../../../proxmox/port.ts'
import { type GuestId, toGuestId } from '../guest-job.ts'

/** A temporary guest, or a snapshot that is kept for a limited time. */
export interface Expiry extends GuestId {
  /** The name of the snapshot that expires. If omitted, the guest itself expires. */
  snapshot?: string | undefined
  /** The expiry date, as a Unix timestamp in seconds. */
  at: number
  /** The lifetime that the user asked for, in seconds. */
  lifetime: number
  /** When the date was set, by the cluster's clock. If absent, a reused VMID can't be detected. */
  seenAtSeconds?: number
}

const expiryLinePattern = /^Quorum expiry: (\S+)\n?/m

/** Returns the expiry date in a guest's or snapshot's description as Unix seconds, or `undefined` if it has none. */
export const parseExpiry = (description = ''): number | undefined =>
  Date.parse(expiryLinePattern.exec(description)?.[1] ?? '') / 1000 || undefined

/** Returns the description with its expiry line added or replaced, or removed if `at` is `undefined`. */
export function withExpiry(description: string | undefined, at: number | undefined): string {
  const line = at === undefined ? '' : `Quorum expiry: ${new Date(at * 1000).toISOString()}`
  return `${(description ?? '').replace(expiryLinePattern, '').trim()}\n${line}`.trim()
}

/**
 * Builds the change that sets a guest's expiry date (or removes it, for `undefined`) and keeps the rest of its
 * description.
 */
export const expiryChange = (proxmox: ProxmoxWriter, guest: GuestRef, at: number | undefined): ChangeRequest => ({
  call: `PUT /nodes/{node}/${guest.kind}/{vmid}/config`,
  id: String(guest.vmid),
  isDone: async () => parseExpiry((await proxmox.guestConfig(guest)).description) === at,
  async send() {
    const { description: currentDescription, digest } = await proxmox.guestConfig(guest)
    const description = withExpiry(currentDescription, at)
    return proxmox.updateGuest(guest, description === '' ? { delete: 'description', digest } : { description, digest })
  },
})

type Context = Pick<RunContext<{ lifetime?: number | undefined }, never>, 'payload' | 'job'>

/**
 * Returns the expiry date, or `undefined` if the job has no lifetime. It counts from the time of the user's request, so
 * the job gets the same date after a crash, and so do its child jobs.
 */
export const computeExpiry = ({ payload: { lifetime }, job }: Context): number | undefined =>
  lifetime === undefined ? undefined : Math.floor(job.ordered.at) + lifetime

/** Stores a reminder if the job has a lifetime. Returns the "expires" field for the job's chat message, if any. */
export async function scheduleExpiry(
  context: Context & Pick<RunContext<unknown, never>, 'expiries' | 'strings' | 'proxmox'>,
  guest: GuestId,
  snapshot?: string,
): Promise<Field[]> {
  const { payload, job, expiries, strings, proxmox } = context
  const at = computeExpiry(context)
  if (at === undefined) return []
  // `localhost` is whichever node answers the request.
  const seenAtSeconds = await proxmox.nodeTime('localhost')
  await expiries.add(wholeJobId(job.id), {
    ...toGuestId(guest),
    snapshot,
    at,
    lifetime: payload.lifetime!,
    seenAtSeconds,
  })
  return [{ name: strings.guests.expires, value: timestampMarkup(at * 1000, job) }]
}

/** Returns the "expires" field for a plan, which shows a duration instead of a date. Empty without a lifetime. */
export const lifetimeField = (lifetime: number | undefined, { guests }: Strings): Field[] =>
  optionalField(guests.expires, lifetime && interpolate(guests.expiresIn, { duration: formatDuration(lifetime) }))
