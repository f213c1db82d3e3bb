/**
 * The expiry date of a temporary guest or snapshot, and how a job sets it.
 *
 * Proxmox has no field for that, so the date is a line in the description: `Quorum expiry: 2027-01-31T12:00:00.000Z`.
 * It stays with the guest, and an admin can see and remove it without Quorum. The job also stores a reminder in Redis,
 * from which expiry-check.ts later asks whether the guest is still needed.
 */
import { interpolate } from '../../../core/language.ts'
import { type Field, optionalField } from '../../../core/message.ts'
import type { Strings } from '../../../core/ports.ts'
import { formatDuration, timestampMarkup } from '../../../core/time.ts'
import { type ChangeEffect, type RunContext, wholeJobId } from '../../../core/worker.ts'
import type { GuestRef, ProxmoxWriter } from '../../../proxmox/port.ts'
import { type GuestId, toGuestId } from '../guest-job.ts'

/** A temporary guest, or a snapshot that is kept for a limited time. See docs/develop/architecture.md, "Expiry dates". */
export interface Expiry extends GuestId {
  /** Without a snapshot, the guest itself expires. */
  snapshot?: string | undefined
  /** Seconds since the epoch. */
  at: number
  /** For how many seconds it was to be kept. */
  lifetime: number
  /** When the guest got the date, on the cluster's clock. Earlier releases did not store it. */
  seenAtSeconds?: number
}

const expiryLinePattern = /^Quorum expiry: (\S+)\n?/m

/** The expiry date in the description of a guest or snapshot, in seconds since the epoch. */
export const parseExpiry = (description = ''): number | undefined =>
  Date.parse(expiryLinePattern.exec(description)?.[1] ?? '') / 1000 || undefined

/** The description with another expiry date, or with none. */
export function withExpiry(description: string | undefined, at: number | undefined): string {
  const line = at === undefined ? '' : `Quorum expiry: ${new Date(at * 1000).toISOString()}`
  return `${(description ?? '').replace(expiryLinePattern, '').trim()}\n${line}`.trim()
}

/** Gives a guest this expiry date, or none. The rest of its description stays. */
export const expiryChange = (proxmox: ProxmoxWriter, guest: GuestRef, at: number | undefined): ChangeEffect => ({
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

/** The date counts from the time of the request, so that a job gets the same one after a crash, as do its child jobs. */
export const computeExpiry = ({ payload: { lifetime }, job }: Context): number | undefined =>
  lifetime === undefined ? undefined : Math.floor(job.ordered.at) + lifetime

/** Schedules the question, if the job has a lifetime. Returns the field for its card. */
export async function scheduleExpiry(
  context: Context & Pick<RunContext<unknown, never>, 'expiries' | 'strings' | 'proxmox'>,
  guest: GuestId,
  snapshot?: string,
): Promise<Field[]> {
  const { payload, job, expiries, strings, proxmox } = context
  const at = computeExpiry(context)
  if (at === undefined) return []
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

/** The same field in a plan. */
export const lifetimeField = (lifetime: number | undefined, { guests }: Strings): Field[] =>
  optionalField(guests.expires, lifetime && interpolate(guests.expiresIn, { duration: formatDuration(lifetime) }))
