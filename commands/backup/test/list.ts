/**
 * The `backup test list` command. A restore test checks a backup by booting a temporary copy of it. This command shows
 * the test schedules, and the latest result of each guest that has been tested or skipped, with problems first.
 */
import { z } from 'zod'
import { answer, defineCommand, type PlanContext } from '../../../src/core/command.ts'
import { readResources } from '../../../src/core/guests/find.ts'
import { interpolate } from '../../../src/core/language.ts'
import { commandButton, type Field } from '../../../src/core/message.ts'
import { readPermissions } from '../../../src/core/permissions.ts'
import { type Cell, tableOf } from '../../../src/core/table.ts'
import { isCovered, isProof, readOwnTests } from '../../../src/features/restore-tests/history.ts'
import type { TestSchedule } from '../../../src/features/restore-tests/restore-tests.ts'
import {
  datedResultCell,
  describeFilter,
  describeLastProof,
  restoreTestTexts,
  skipCell,
} from '../../../src/features/restore-tests/texts.ts'
import { describeOutcome, formatRunTime } from '../../../src/features/schedules/describe-run.ts'
import { nextOpenRun } from '../../../src/features/schedules/schedule.ts'
import { examples, phrases, text } from './list.text.ts'

const maxRows = 50
/** The sort order of the results, worst first. */
const toneOrder: Cell['tone'][] = ['bad', 'warning', 'off', 'good']

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  permissions: [readPermissions.guests, readPermissions.nodes],
  args: z.object({}),
  text,
  phrases,
  examples,
  async plan(context) {
    const { proxmox, cluster, services, caller, translate, signal } = context
    const [resources, histories, schedules] = await Promise.all([
      readResources(proxmox, signal),
      services.restoreTests.store.histories(cluster),
      services.restoreTests.schedules(cluster),
    ])
    // The finished tests, newest first, without those of earlier guests that had the same VMID.
    const testsByVmid = await readOwnTests(proxmox, resources, histories)
    const skipByVmid = new Map(histories.map(({ vmid, skip }) => [vmid, skip]))
    // All guests that a schedule without a filter would test.
    const guests = resources.guests.filter((guest) => isCovered(guest, { filter: {} }))

    const rows = guests.flatMap(({ vmid, name }): [string, Cell, string][] => {
      const tests = testsByVmid.get(vmid) ?? []
      const skip = skipByVmid.get(vmid)
      if (tests.length === 0 && !skip) return []

      // Saving a test clears `skip`, so a skip is always more recent than the last test.
      const result = skip ? skipCell(skip.code, caller.language) : datedResultCell(tests[0], caller)
      return [[`${name} (${vmid})`, result, describeLastProof(tests, caller)]]
    })
    rows.sort(([, a], [, b]) => toneOrder.indexOf(a.tone) - toneOrder.indexOf(b.tone))

    const bootedCount = [...testsByVmid.values()].filter(([last]) => last && isProof(last)).length
    const notes: string[] = []
    if (schedules.length === 0) notes.push(translate('noSchedule'))
    if (rows.length > maxRows) notes.push(translate('more', { count: maxRows }))

    const texts = restoreTestTexts[caller.language]
    const card: Parameters<typeof answer>[0] = {
      title: translate('title', { count: bootedCount, guestCount: guests.length }),
      fields: schedules.map((schedule) => describeSchedule(context, schedule)),
    }
    if (notes.length > 0) card.text = notes.join(' ')
    if (rows.length > 0) card.table = tableOf(['Guest', texts.result, texts.lastProof], rows.slice(0, maxRows))
    if (histories.length > 0) card.actions = [commandButton('backup test export', translate('file'))]
    return answer(card)
  },
})

function describeSchedule(
  { strings, services, caller, translate }: PlanContext<unknown, typeof text.en>,
  schedule: TestSchedule,
): Field {
  const lines = [`${describeFilter(schedule, caller.language)}, ${schedule.when}`]

  const next = nextOpenRun(schedule, Date.now())
  if (next !== undefined) {
    lines.push(interpolate(restoreTestTexts[caller.language].nextRun, { time: formatRunTime(schedule, next, caller) }))
  }

  const lastOutcome = schedule.runs.find(({ outcome }) => outcome)?.outcome
  if (lastOutcome) {
    const nameOf = (identity: string): string => services.access.nameOf(identity)
    lines.push(translate('lastRun', { outcome: describeOutcome(lastOutcome, { ...caller, strings, nameOf }) }))
  }
  return { name: `${strings.schedules.id} ${schedule.id}`, value: lines.join('\n') }
}
