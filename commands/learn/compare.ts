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
import { examples } from './compare.text.ts'

const weight = arg.integer({ min: 0, max: 5 }).prefault('1')
const maxStoredTries = 50

const labels = {
  en: {
    scalability: 'Scalability',
    storage: 'Shared storage',
    ha: 'High availability',
    resources: 'Use of resources',
    installation: 'Easy installation',
    support: 'Support',
  },
  es: {
    scalability: 'Escalabilidad',
    storage: 'Almacenamiento compartido',
    ha: 'Alta disponibilidad',
    resources: 'Uso de recursos',
    installation: 'Instalación fácil',
    support: 'Soporte',
  },
}

export default defineCommand({
  aliases: { en: ['weigh', 'weights'], es: ['comparar', 'pesos'] },
  role: 'anyone',
  risk: 'reads',
  cluster: false,
  args: z.object({
    scalability: weight,
    storage: weight,
    ha: weight,
    resources: weight,
    installation: weight,
    support: weight,
  }),
  text: {
    en: {
      summary: 'Compare Proxmox VE, oVirt and OpenStack with your own weights, from 0 to 5',
      act: 'Compare platforms',
      args: labels.en,
      strings: {
        winner: '{names} wins with {points} points',
        tie: 'Tie with {points} points: {names}',
        method:
          'Each score, from 1 to 3, is multiplied by its weight. A weight that you leave out is 1. The scores are from a 2023 thesis at the Universidad del Azuay.',
        criterion: 'Criterion',
        weight: 'Weight',
        total: 'Weighted total',
      },
      errors: {
        'no-weights': { says: 'At least one weight must be above 0.', hint: 'learn compare installation:5' },
      },
    },
    es: {
      summary: 'Comparar Proxmox VE, oVirt y OpenStack con tus propios pesos, de 0 a 5',
      act: 'Comparar plataformas',
      args: labels.es,
      strings: {
        winner: 'Gana {names} con {points} puntos',
        tie: 'Empate con {points} puntos: {names}',
        method:
          'Cada puntaje, de 1 a 3, se multiplica por su peso. El peso que no indicas vale 1. Los puntajes son de una tesis de 2023 de la Universidad del Azuay.',
        criterion: 'Criterio',
        weight: 'Peso',
        total: 'Total ponderado',
      },
      errors: {
        'no-weights': { says: 'Al menos un peso debe ser mayor que 0.', hint: 'aprender comparar installation:5' },
      },
    },
  },
  examples,
  plan({ args: weights, caller: { language }, translate, services: { student }, userError }) {
    if (criteria.every((criterion) => weights[criterion] === 0)) throw userError('no-weights')

    const winners = findWinners(weights)
    const title = translate(winners.length === 1 ? 'winner' : 'tie', {
      names: winners.map(({ name }) => name).join(', '),
      points: totalOf(winners[0]!, weights),
    })

    const columns = [translate('criterion'), translate('weight'), ...hypervisors.map(({ name }) => name)]
    const rows = criteria.map((criterion) => [
      labels[language][criterion],
      `${criterion}:${weights[criterion]}`,
      ...hypervisors.map(({ scores }) => String(scores[criterion])),
    ])
    rows.push([translate('total'), '-', ...hypervisors.map((platform) => String(totalOf(platform, weights)))])
    const alt = hypervisors.map((platform) => `${platform.name}: ${totalOf(platform, weights)}`).join(', ')

    // Return an action rather than a plain reply, because it updates the student's progress.
    return changeLab(title, async () => {
      if (student) {
        const { triedWeights = [], ...progress } = student.progress()
        await student.saveProgress({ ...progress, triedWeights: [...triedWeights, weights].slice(-maxStoredTries) })
      }

      const png = await draw({ kind: 'platforms', weights, labels: labels[language] })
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
