import { z } from 'zod'
import { answer, defineCommand } from '../../src/core/command.ts'
import type { Message } from '../../src/core/message.ts'
import { reads } from '../../src/core/needs.ts'
import { arg } from '../../src/core/values/args.ts'
import { stepsTable } from '../../src/features/blueprints/describe.ts'
import { planBlueprint } from '../../src/features/blueprints/plan.ts'
import { sections } from '../../src/features/blueprints/step.ts'
import { describeWarnings } from '../../src/features/blueprints/warnings.ts'

/** Shows each step of a blueprint: done, to do, or not possible. */
export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  needs: [reads.cluster, reads.guests, reads.nodes, reads.storages],
  args: z.object({ file: arg.text(), until: arg.choice(sections).optional() }),
  positionals: ['file'],
  text: {
    en: {
      summary: 'Show what a blueprint would change on this cluster',
      args: { file: 'Name of the blueprint, such as azuay', until: 'Last section to show' },
      words: {
        title: 'Blueprint {file}: {todo} steps to do, {done} done, {impossible} not possible',
        nothing: 'Blueprint {file}: nothing to do',
        next: 'To apply it: `blueprint apply {file}{until}`',
      },
    },
    es: {
      summary: 'Mostrar qué cambiaría un plano en este clúster',
      args: { file: 'Nombre del plano, por ejemplo azuay', until: 'Última sección que se muestra' },
      words: {
        title: 'Plano {file}: {todo} pasos por hacer, {done} hechos, {impossible} no son posibles',
        nothing: 'Plano {file}: nada que hacer',
        next: 'Para aplicarlo: `blueprint apply {file}{until}`',
      },
    },
  },
  examples: [
    { say: 'blueprint plan azuay', answers: true },
    { say: 'blueprint plan azuay until:storage', answers: true },
    { say: 'blueprint plan nowhere', refuses: 'blueprint-unknown' },
  ],
  async plan({ say, ...context }) {
    const { file, words, blueprint, current, steps, todo, counts } = await planBlueprint(context)

    const isUpToDate = counts.todo === 0 && counts.impossible === 0
    const card: Message = {
      title: isUpToDate ? say('nothing', { file }) : say('title', { file, ...counts }),
      state: counts.impossible > 0 ? 'warning' : 'info',
      table: stepsTable(steps, words),
    }

    const canApply = counts.todo > 0 && counts.impossible === 0
    if (canApply) {
      const until = context.args.until === undefined ? '' : ` until:${context.args.until}`
      card.text = say('next', { file, until })
    }

    const warnings = [...todo.flatMap(({ job }) => job.warnings ?? []), ...describeWarnings(blueprint, current, words)]
    if (warnings.length > 0) card.fields = warnings.map((value) => ({ name: words.say.warning, value }))

    return answer(card)
  },
})
