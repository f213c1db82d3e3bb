/** The `learn speed` command, which shows or changes how fast time passes in the student's simulated cluster. */
import { z } from 'zod'
import { answer, defineCommand } from '../../src/core/command.ts'
import { arg } from '../../src/core/values/args.ts'
import { changeLab } from '../../src/features/course/plans.ts'
import { requireStudent } from '../../src/features/course/progress.ts'

export default defineCommand({
  aliases: { en: ['clock'], es: ['velocidad', 'reloj'] },
  role: 'anyone',
  risk: 'reads',
  cluster: false,
  args: z.object({ speed: arg.integer({ min: 1, max: 50 }).optional() }),
  positionals: ['speed'],
  text: {
    en: {
      summary: 'Show or change how fast time passes in your simulated cluster',
      act: 'Simulation speed',
      args: { speed: 'Simulated seconds per real second. Default: show it' },
      strings: {
        title: 'The clock of your cluster runs at ×{speed}',
        usage: 'Cards report simulated time. Fast: `/pve learn speed 10`. Real time: `/pve learn speed 1`.',
      },
    },
    es: {
      summary: 'Mostrar o cambiar qué tan rápido pasa el tiempo en tu clúster simulado',
      act: 'Velocidad de simulación',
      args: { speed: 'Segundos simulados por segundo real. Por defecto: mostrarla' },
      strings: {
        title: 'El reloj de tu clúster va a ×{speed}',
        usage:
          'Las tarjetas muestran el tiempo simulado. Rápido: `/pve aprender velocidad 10`. Tiempo real: `/pve aprender velocidad 1`.',
      },
    },
  },
  phrases: {
    en: ['(lesson|simulation) speed'],
    es: ['velocidad de la lección'],
    isChange: true,
  },
  examples: [{ input: 'learn speed 10', refuses: 'course-off' }],
  plan({ args: { speed }, translate, services }) {
    const { cluster } = requireStudent(services)
    const card = { title: translate('title', { speed: speed ?? cluster.speed() }), text: translate('usage') }
    if (speed === undefined) return answer(card)
    return changeLab(card.title, async () => {
      cluster.setSpeed(speed)
      return { ...card, state: 'ok' }
    })
  },
})
