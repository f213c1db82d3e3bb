/**
 * Runs the health checks that need each guest's configuration and snapshots.
 *
 * Reading those takes two requests per guest, which is too many for a large cluster. So each run reads at most
 * `maxGuests`, starting with the guests whose findings are shown to users, followed by those that have waited longest.
 * The others keep their previous result (a `Reading`), including the time at which it was read.
 */
import { requestEach } from '../../core/parallel.ts'
import type { Guest } from '../../proxmox/port.ts'
import { type CheckContext, getSubjectOwner, type InspectedGuest, type Result } from './check.ts'
import { checks } from './checks.ts'
import { neverRead, type Reading, type Readings } from './report.ts'
import { unknownAfter } from './unknown.ts'

const guestChecks = checks.filter(({ checkGuests }) => checkGuests)
/** How many guests per kind of finding are read again first. */
const recheckedPerKind = 10

/** Returns the key of a guest's reading. If any of these properties changes, the stored reading no longer applies. */
const toReadingKey = ({ vmid, kind, name, node, haState }: Guest): string =>
  `${vmid} ${kind} ${name} ${node} ${haState ? 'ha' : '-'}`

/** Returns a reading for every guest except templates, whether or not it was read in this run. */
export async function checkGuests(
  context: CheckContext,
  previous: Readings,
  { checkedAtMs, maxGuests }: { checkedAtMs: number; maxGuests: number },
): Promise<Readings> {
  const { proxmox, resources, onlineNodes } = context
  const guests = resources.guests.filter(({ template }) => !template)
  const readingByVmid = new Map(guests.map((guest) => [guest.vmid, previous[toReadingKey(guest)] ?? neverRead]))
  const reachable = guests.filter(({ node }) => onlineNodes.includes(node))

  // Fetch the selected guests. If that fails for a guest, it keeps its previous findings.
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

  // Run each check on the fetched guests, and add each result to the reading of the guest that it is about.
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

/**
 * Puts the guests whose findings users see first, so that a fix shows immediately, then those that have waited longest.
 */
function sortByUrgency(guests: readonly Guest[], readingByVmid: ReadonlyMap<number, Reading>): Guest[] {
  const getReading = ({ vmid }: Guest): Reading => readingByVmid.get(vmid)!
  const withFindings = guests.filter((guest) => getReading(guest).findings.length > 0)
  const shownToUsers = guestChecks
    .flatMap(({ kinds }) => kinds)
    .flatMap(({ id }) =>
      withFindings
        .filter((guest) => getReading(guest).findings.some(({ kind }) => kind === id))
        .slice(0, recheckedPerKind),
    )
  const oldestFirst = guests.toSorted((a, b) => getReading(a).triedAtMs - getReading(b).triedAtMs)
  return [...new Set([...shownToUsers, ...oldestFirst])]
}
