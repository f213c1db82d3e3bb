/**
 * Runs the health checks that need each guest's configuration and snapshots.
 *
 * That costs two requests for each guest, too many for a large cluster. So a run reads only `maxGuests` of them: first
 * those whose findings people see, then those that have waited longest. The others keep their previous findings, with
 * the time at which these were read.
 */
import { requestEach } from '../../core/parallel.ts'
import type { Guest } from '../../proxmox/port.ts'
import { type CheckContext, getSubjectOwner, type InspectedGuest, type Result } from './check.ts'
import { checks } from './checks.ts'
import { neverRead, type Reading, type Readings } from './report.ts'
import { unknownAfter } from './unknown.ts'

const guestChecks = checks.filter(({ checkGuests }) => checkGuests)
const recheckedPerKind = 10

/** A reading no longer holds when one of these changes. */
const toReadingKey = ({ vmid, kind, name, node, haState }: Guest): string =>
  `${vmid} ${kind} ${name} ${node} ${haState ? 'ha' : '-'}`

/** Returns a reading for every guest that is not a template, whether it was read this time or not. */
export async function checkGuests(
  context: CheckContext,
  previous: Readings,
  { checkedAtMs, maxGuests }: { checkedAtMs: number; maxGuests: number },
): Promise<Readings> {
  const { proxmox, resources, onlineNodes } = context
  const guests = resources.guests.filter(({ template }) => !template)
  const readingByVmid = new Map(guests.map((guest) => [guest.vmid, previous[toReadingKey(guest)] ?? neverRead]))
  const reachable = guests.filter(({ node }) => onlineNodes.includes(node))

  const inspected: InspectedGuest[] = []
  await requestEach(sortByUrgency(reachable, readingByVmid).slice(0, maxGuests), async (guest) => {
    const { vmid } = guest
    try {
      inspected.push({ guest, config: await proxmox.guestConfig(guest), snapshots: await proxmox.snapshots(guest) })
      readingByVmid.set(vmid, { triedAtMs: checkedAtMs, readAtMs: checkedAtMs, findings: [], unknowns: [] })
    } catch (error) {
      const unknowns = guestChecks.map(({ id }) => ({ ...unknownAfter(error, vmid), check: id }))
      readingByVmid.set(vmid, { ...readingByVmid.get(vmid)!, triedAtMs: checkedAtMs, unknowns })
    }
  })

  for (const check of guestChecks) {
    let results: Result[]
    try {
      results = await check.checkGuests!(context, inspected)
    } catch (error) {
      results = inspected.map(({ guest }) => unknownAfter(error, guest.vmid))
    }
    for (const result of results) {
      const { findings, unknowns } = readingByVmid.get(Number(getSubjectOwner(result)))!
      if ('kind' in result) findings.push(result)
      else unknowns.push({ ...result, check: check.id })
    }
  }

  return Object.fromEntries(guests.map((guest) => [toReadingKey(guest), readingByVmid.get(guest.vmid)!]))
}

/** First the guests whose findings lead the card, so that a fix shows at once. Then those that have waited longest. */
function sortByUrgency(guests: readonly Guest[], readingByVmid: ReadonlyMap<number, Reading>): Guest[] {
  const getReading = ({ vmid }: Guest): Reading => readingByVmid.get(vmid)!
  const withFindings = guests.filter((guest) => getReading(guest).findings.length > 0)
  const onCard = guestChecks
    .flatMap(({ kinds }) => kinds)
    .flatMap(({ id }) =>
      withFindings
        .filter((guest) => getReading(guest).findings.some(({ kind }) => kind === id))
        .slice(0, recheckedPerKind),
    )
  const oldestFirst = guests.toSorted((a, b) => getReading(a).triedAtMs - getReading(b).triedAtMs)
  return [...new Set([...onCard, ...oldestFirst])]
}
