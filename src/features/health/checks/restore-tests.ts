/**
 * Health check for restore tests, which verify a backup by restoring it to a temporary copy of the guest. It finds:
 *
 * - guests whose last test failed, or didn't get as far as an earlier one,
 * - guests whose scheduled test is overdue,
 * - copies that a test has left behind.
 *
 * A guest can only be overdue if a schedule covers it. A cluster that doesn't use restore tests gets no findings and
 * causes no requests to Proxmox.
 */

import { readAllBackups } from '../../../cluster/backups/ownership.ts'
import { guestTitle } from '../../../cluster/guests/guest.ts'
import { observe } from '../../../core/observed.ts'
import type { Services } from '../../../core/services.ts'
import type { Guest } from '../../../proxmox/port.ts'
import { readCopyState } from '../../restore-tests/copy.ts'
import { isCovered, isFailure, isProof, readOwnTests } from '../../restore-tests/history.ts'
import { levels, type RestoreTest, type TestHistory, type TestSchedule } from '../../restore-tests/restore-tests.ts'
import { nextRunAfter } from '../../schedules/schedule.ts'
import { type Check, type CheckContext, daySeconds, defineFindingKind, type Finding, finding } from '../check.ts'

/** The shortest wait after which a test is overdue. Each run only tests some guests, so they have to take turns. */
const minOverdueDays = 30

const failed = defineFindingKind({
  id: 'restore-test-failed',
  severity: 'warning',
  en: { says: 'The backup of {guest} failed its restore test on {day}.', button: 'Test again' },
  es: { says: 'El respaldo de {guest} falló su prueba de restauración el {day}.', button: 'Probar otra vez' },
})

const noLongerBoots = defineFindingKind({
  id: 'restore-test-no-boot',
  severity: 'warning',
  en: { says: 'The last restore test of {guest} showed no boot. A backup last booted on {day}.', button: 'Test again' },
  es: {
    says: 'La última prueba de restauración de {guest} no mostró un arranque. Un respaldo arrancó por última vez el {day}.',
    button: 'Probar otra vez',
  },
})

const noLongerStarts = defineFindingKind({
  id: 'restore-test-no-start',
  severity: 'warning',
  en: { says: 'The last restore test of {guest} did not start the copy, as that of {day} did.', button: 'Test again' },
  es: {
    says: 'La última prueba de restauración de {guest} no inició la copia, como sí lo hizo la del {day}.',
    button: 'Probar otra vez',
  },
})

/** Only a notice, because the guest agent that would confirm the boot may never have been installed. */
const neverBooted = defineFindingKind({
  id: 'restore-test-unproved',
  severity: 'notice',
  en: { says: 'No backup of {guest} is proved: its agent did not answer in the test of {day}.', button: 'Test again' },
  es: {
    says: 'Ningún respaldo de {guest} está comprobado: su agente no respondió en la prueba del {day}.',
    button: 'Probar otra vez',
  },
})

const overdue = defineFindingKind({
  id: 'restore-test-overdue',
  severity: 'warning',
  en: {
    says: 'The backups of {guest} have had no restore test since {day}.',
    saysOfMany: 'The restore tests of {count} guests are overdue: {names}.',
    button: 'Test now',
  },
  es: {
    says: 'Los respaldos de {guest} no tienen una prueba de restauración desde el {day}.',
    saysOfMany: 'Las pruebas de restauración de {count} guests están atrasadas: {names}.',
    button: 'Probar ahora',
  },
})

const copyLeft = defineFindingKind({
  id: 'restore-test-copy-left',
  severity: 'warning',
  en: {
    says: 'A restore test could not delete its copy {vmid} on {node}.',
    advice: 'Quorum tries again when the node is online. If the copy stays, see `vm show {vmid}`.',
  },
  es: {
    says: 'Una prueba de restauración no pudo eliminar su copia {vmid} en {node}.',
    advice: 'Quorum lo intenta otra vez cuando el nodo esté en línea. Si la copia sigue ahí, mira `vm show {vmid}`.',
  },
})

export const restoreTests: Check = {
  id: 'restores',
  title: { en: 'Restore tests', es: 'Pruebas de restauración' },
  kinds: [failed, noLongerBoots, noLongerStarts, neverBooted, overdue, copyLeft],
  async checkCluster(context) {
    const { proxmox, installation, cluster, resources } = context
    // `quorum check` runs without an installation, so it has no stored tests.
    if (!installation) return []

    const histories = await installation.restoreTests.store.histories(cluster)
    const testsByVmid = await readOwnTests(proxmox, resources, histories)

    const resultFindings = resources.guests.flatMap(
      (guest) => judgeResults(guest, testsByVmid.get(guest.vmid) ?? []) ?? [],
    )
    const guestFindings = [...resultFindings, ...(await findOverdue(context, installation, testsByVmid, histories))]
    return [
      ...guestFindings.map((found) => ({ ...found, fix: `backup verify ${found.subject}` })),
      ...(await findLeftCopies(context, installation)),
    ]
  },
}

const describeGuest = (guest: Guest): { guest: string; name: string } => ({
  guest: guestTitle(guest),
  name: guest.name,
})

/**
 * Returns a finding if the last test failed, didn't get as far as an earlier one, or got no response from the guest
 * agent. We compare with all earlier tests, so that a second bad result doesn't clear the finding.
 */
function judgeResults(guest: Guest, [last, ...earlier]: readonly RestoreTest[]): Finding | undefined {
  if (!last) return undefined

  const lastTestValues = { ...describeGuest(guest), atSeconds: last.atSeconds }
  if (isFailure(last)) return finding(failed, guest.vmid, lastTestValues)

  // The levels are, in ascending order: `failed`, `restored`, `started` and `booted`. Only `booted` proves a backup.
  const betterTests = earlier.filter(({ level }) => levels.indexOf(level) > levels.indexOf(last.level))
  const best = betterTests.find(isProof) ?? betterTests[0]
  if (!best) return last.reason === 'agent-silent' ? finding(neverBooted, guest.vmid, lastTestValues) : undefined

  const values = { ...describeGuest(guest), atSeconds: best.atSeconds }
  return finding(isProof(best) ? noLongerBoots : noLongerStarts, guest.vmid, values)
}

/** Returns how long a guest may go untested: `minOverdueDays`, or two of the schedule's intervals if that is longer. */
function computeOverdueSeconds(schedule: TestSchedule): number {
  const first = nextRunAfter(schedule, schedule.createdAt) ?? 0
  const second = nextRunAfter(schedule, first) ?? first
  return Math.max(minOverdueDays * daySeconds, (2 * (second - first)) / 1000)
}

/** Finds the guests that a schedule covers, but that have gone untested for too long since it was created. */
async function findOverdue(
  context: CheckContext,
  services: Services,
  testsByVmid: ReadonlyMap<number, RestoreTest[]>,
  histories: readonly TestHistory[],
): Promise<Finding[]> {
  const { cluster, resources, nowSeconds } = context
  const schedules = (await services.restoreTests.schedules(cluster)).map((schedule) => ({
    ...schedule,
    overdueSeconds: computeOverdueSeconds(schedule),
    ageSeconds: (Date.now() - schedule.createdAt) / 1000,
  }))

  const lateGuests = resources.guests.flatMap((guest) => {
    const testedAtSeconds = testsByVmid.get(guest.vmid)?.[0]?.atSeconds
    const untestedSeconds = nowSeconds - (testedAtSeconds ?? 0)
    // A guest only starts waiting when the schedule is created, so use the shorter of the two times.
    const schedule = schedules.find(
      (candidate) =>
        isCovered(guest, candidate) && Math.min(untestedSeconds, candidate.ageSeconds) > candidate.overdueSeconds,
    )
    return schedule ? [{ guest, schedule, testedAtSeconds }] : []
  })
  if (lateGuests.length === 0) return []

  // Skip guests without a backup, which another check reports. Also skip guests that only have recent backups and that
  // no run has reached yet, since they haven't waited long.
  const { backups } = await readAllBackups(context, resources)
  // The backups are sorted newest first, so each guest's oldest one ends up in the map.
  const oldestBackupByVmid = new Map(backups.map(({ vmid, madeAt }) => [vmid, madeAt]))
  const skippedVmids = new Set(histories.filter(({ skip }) => skip).map(({ vmid }) => vmid))

  return lateGuests.flatMap(({ guest, schedule, testedAtSeconds }) => {
    const oldestAtSeconds = oldestBackupByVmid.get(guest.vmid)
    if (oldestAtSeconds === undefined) return []

    // For a guest that has never been tested, show the date on which the schedule was created.
    const atSeconds = testedAtSeconds ?? Math.round(nowSeconds - schedule.ageSeconds)
    const hasHadItsTurn = testedAtSeconds !== undefined || skippedVmids.has(guest.vmid)
    const isNew = !hasHadItsTurn && nowSeconds - oldestAtSeconds < schedule.overdueSeconds
    return isNew ? [] : [finding(overdue, guest.vmid, { ...describeGuest(guest), atSeconds })]
  })
}

async function findLeftCopies({ proxmox, cluster }: CheckContext, services: Services): Promise<Finding[]> {
  const findings: Finding[] = []
  for (const copy of await services.restoreTests.store.copies(cluster)) {
    const { vmid, node, job } = copy
    const jobView = await services.jobs.get(job)
    const isInUse = jobView !== undefined && jobView.endedAt === undefined
    if (isInUse) continue

    // An admin may have deleted the copy manually. If we can't tell, as on an offline node, we still report it.
    const state = await observe(readCopyState(proxmox, copy))
    const isGone = state.isKnown && (state.value === 'gone' || state.value === 'other-guest')
    if (!isGone) findings.push(finding(copyLeft, vmid, { vmid, node }))
  }
  return findings
}
