/**
 * The `backup test export` command, which exports all stored restore test results as a CSV file, including those of
 * deleted guests. A restore test checks a backup by booting a temporary copy of it.
 */
import { z } from 'zod'
import { answer, defineCommand } from '../../../src/core/command.ts'
import { toCsvLines } from '../../../src/features/restore-tests/csv.ts'
import { maxTestsPerGuest, retentionDays } from '../../../src/features/restore-tests/store.ts'

export default defineCommand({
  aliases: { es: ['exportar'] },
  role: 'viewer',
  risk: 'reads',
  args: z.object({}),
  text: {
    en: {
      summary: 'Export all results of restore tests as a CSV file',
      act: 'Export restore tests',
      args: {},
      strings: {
        title: 'Restore tests in {cluster}: {count}',
        kept: 'Results are kept for {days} days, up to {count} for each guest. Only the level "booted" proves a backup.',
      },
    },
    es: {
      summary: 'Exportar todos los resultados de las pruebas de restauración en un archivo CSV',
      act: 'Exportar las pruebas',
      args: {},
      strings: {
        title: 'Pruebas de restauración en {cluster}: {count}',
        kept: 'Los resultados se conservan {days} días, hasta {count} por guest. Solo el nivel «booted» comprueba un respaldo.',
      },
    },
  },
  phrases: {
    en: ['export the restore tests'],
    es: ['exportar las pruebas de restauración'],
  },
  examples: [{ input: 'backup test export', answers: true }],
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
