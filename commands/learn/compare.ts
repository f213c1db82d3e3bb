/**
 * The `learn compare` command, a course exercise that compares three virtualization platforms. Their scores are fixed,
 * and the student changes the weights to see how they affect the winner, as in
 * `learn compare installation:5 scalability:0`.
 *
 * The most recent sets of weights are saved with the student's progress. The command also works outside the course,
 * where it saves nothing.
 */
import { z } from 'zod'
import { defineCommand } from '../../src/core/command.ts'
import { arg } from '../../src/core/values/args.ts'
import { draw } from '../../src/features/charts/draw.ts'
import { changeLab } from '../../src/features/course/plans.ts'
import { criteria, findWinners, hypervisors, totalOf } from '../../src/features/course/platforms.ts'
import { toDataUrl } from '../../src/features/png/data-url.ts'
import { spellKey } from '../../src/syntax/spanish-arguments.ts'
import { examples, text } from './compare.text.ts'

const weight = arg.integer({ min: 0, max: 5 }).prefault('1')
const maxStoredTries = 50

export default defineCommand({
  role: 'anyone',
  risk: 'reads',
  scope: 'no-cluster',
  args: z.object({
    scalability: weight,
    storage: weight,
    ha: weight,
    resources: weight,
    installation: weight,
    support: weight,
  }),
  text,
  examples,
  plan({ args: weights, caller: { language }, translate, services: { student }, userError }) {
    if (criteria.every((criterion) => weights[criterion] === 0)) throw userError('no-weights')

    const winners = findWinners(weights)
    const title = translate(winners.length === 1 ? 'winner' : 'tie', {
      names: winners.map(({ name }) => name).join(', '),
      points: totalOf(winners[0]!, weights),
    })

    const columns = [translate('criterion'), ...hypervisors.map(({ name }) => name)]
    const rows = criteria.map((criterion) => [
      // One short column has the criterion and its weight as they are typed, so that the matrix fits on a phone.
      `${spellKey(criterion, language)}:${weights[criterion]}`,
      ...hypervisors.map(({ scores }) => String(scores[criterion])),
    ])
    rows.push([translate('total'), ...hypervisors.map((platform) => String(totalOf(platform, weights)))])
    const alt = hypervisors.map((platform) => `${platform.name}: ${totalOf(platform, weights)}`).join(', ')

    // Return an action rather than a plain reply, because it updates the student's progress.
    return changeLab(title, async () => {
      if (student) {
        const { triedWeights = [], ...progress } = student.progress()
        await student.saveProgress({ ...progress, triedWeights: [...triedWeights, weights].slice(-maxStoredTries) })
      }

      const png = await draw({ kind: 'platforms', weights, labels: text[language].args })
      return {
        title,
        state: 'info',
        text: translate('method'),
        table: { columns, rows },
        image: { alt, url: toDataUrl(png) },
      }
    })
  },
})
