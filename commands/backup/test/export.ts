/**
 * The `backup test export` command, which exports all stored restore test results as a CSV file, including those of
 * deleted guests. A restore test checks a backup by booting a temporary copy of it.
 */
import { z } from 'zod'
import { answer, defineCommand } from '../../../src/core/command.ts'
import { toCsvLines } from '../../../src/features/restore-tests/csv.ts'
import { maxTestsPerGuest, retentionDays } from '../../../src/features/restore-tests/store.ts'
import { examples, phrases, text } from './export.text.ts'

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  args: z.object({}),
  text,
  phrases,
  examples,
  async plan({ cluster, services, translate }) {
    const histories = await services.restoreTests.store.histories(cluster)
    const tests = histories.flatMap((history) => history.tests).sort((a, b) => b.atSeconds - a.atSeconds)
    return answer({
      title: translate('title', { cluster, count: tests.length }),
      text: translate('kept', { days: retentionDays, count: maxTestsPerGuest }),
      files: [{ name: 'restore-tests.csv', text: `${toCsvLines(cluster, tests).join('\r\n')}\r\n` }],
    })
  },
})
