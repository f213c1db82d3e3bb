/**
 * Checks Quorum's own bot and worker processes for `doctor`, its self-test. Reports background loops that fail or hang,
 * and secrets that a process receives although only another process needs them. Healthy processes produce no results.
 */
import type { UnneededSecret } from '../../config/unneeded-secrets.ts'
import type { Language } from '../../core/language.ts'
import { formatLoopId, isCritical } from '../../engine/loops/list.ts'
import { listBrokenLoops, type ProcessReport } from '../../engine/loops/process-reports.ts'
import { describeBrokenLoop } from './loop-texts.ts'
import { type CheckResult, createTranslator, type DoctorTexts, result, summarizeError } from './say.ts'

export type SecretsOfProcess = Pick<ProcessReport, 'role' | 'unneededSecrets'>

/**
 * Returns a result for each broken loop, and one for each process role (bot or worker) that has unneeded secrets.
 *
 * @param reports The status reports of the running processes, or the error that occurred when reading them.
 * @param misplaced The unneeded secrets that the environment files would give to each role, even if it isn't running.
 */
export function processChecks(
  reports: readonly ProcessReport[] | Error,
  misplaced: readonly SecretsOfProcess[],
  language: Language,
): CheckResult[] {
  const translate = createTranslator(language)
  if (reports instanceof Error) {
    const unknown = result('unknown', translate('loops'), translate('unknown', { why: summarizeError(reports) }))
    return [unknown, ...checkSecrets(misplaced, translate)]
  }

  const loops = listBrokenLoops(reports).map((loop) => {
    const { title, advice } = describeBrokenLoop(loop, language)
    return result(
      isCritical(loop) ? 'fail' : 'warn',
      `${translate('loops')}: ${formatLoopId(loop)}`,
      title,
      `# ${advice}`,
    )
  })
  return [...loops, ...checkSecrets([...reports, ...misplaced], translate)]
}

function checkSecrets(processes: readonly SecretsOfProcess[], translate: DoctorTexts): CheckResult[] {
  return (['bot', 'worker'] as const).flatMap((role) => {
    const secrets = processes
      .filter((process) => process.role === role)
      .flatMap(({ unneededSecrets }) => unneededSecrets)
    if (secrets.length === 0) return []

    // Suggest one step for each environment file that some of the secrets should move to.
    const moveSteps = [...new Set(secrets.map(({ belongsIn }) => belongsIn))].map((file) =>
      translate('secretsMove', { file, names: joinNames(secrets.filter(({ belongsIn }) => belongsIn === file)) }),
    )
    return [
      result(
        'warn',
        translate('secrets', { role }),
        translate('secretsUnneeded', { names: joinNames(secrets) }),
        ...moveSteps,
      ),
    ]
  })
}

const joinNames = (secrets: readonly UnneededSecret[]): string =>
  [...new Set(secrets.map(({ name }) => name))].join(', ')
