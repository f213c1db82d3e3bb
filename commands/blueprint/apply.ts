import { z } from 'zod'
import { haDecidedOn, refuseWithoutQuorum, someNode } from '../../src/cluster/guests/ha-state.ts'
import type { HaChange } from '../../src/cluster/ha/changes.ts'
import { stopWarnings } from '../../src/cluster/ha/config-plan.ts'
import { arg } from '../../src/core/args.ts'
import { answer, defineCommand, run } from '../../src/core/command.ts'
import { Refused } from '../../src/core/errors.ts'
import { reads } from '../../src/core/needs.ts'
import { describeReason, numbered, stepsTable, stepTitle } from '../../src/features/blueprints/describe.ts'
import { planBlueprint } from '../../src/features/blueprints/plan.ts'
import { type Step, sections } from '../../src/features/blueprints/step.ts'
import { describeWarnings } from '../../src/features/blueprints/warnings.ts'
import blueprintApply from '../../workers/blueprints/blueprint-apply.ts'

/**
 * Applies the steps of a blueprint that are missing on the cluster. If one step is not possible, nothing is changed.
 */
export default defineCommand({
  aliases: { es: ['aplicar'] },
  role: 'operator',
  risk: 'endangers',
  isPlannedOnce: true,
  needs: [reads.cluster, reads.guests, reads.nodes, reads.storages],
  args: z.object({ file: arg.text(), until: arg.choice(sections).optional() }),
  positionals: ['file'],
  text: {
    en: {
      summary: 'Apply a blueprint: make all changes that are missing on this cluster',
      args: { file: 'Name of the blueprint, such as azuay', until: 'Last section to apply' },
      words: {
        title: 'Apply blueprint {file}: {count} steps',
        nothing: 'Blueprint {file}: nothing to do',
        click: '{step}: in the web interface',
        wipes: 'Proxmox will overwrite the first sector of the LUN {lun}. Data on it will be lost.',
      },
      refusals: {
        'blueprint-cannot': { says: '{step}: {reason}. Nothing was changed.', hint: 'blueprint plan {file}' },
      },
    },
    es: {
      summary: 'Aplicar un plano: hacer todos los cambios que faltan en este clúster',
      args: { file: 'Nombre del plano, por ejemplo azuay', until: 'Última sección que se aplica' },
      words: {
        title: 'Aplicar el plano {file}: {count} pasos',
        nothing: 'Plano {file}: nada que hacer',
        click: '{step}: en la interfaz web',
        wipes: 'Proxmox sobrescribirá el primer sector de la LUN {lun}. Se perderán los datos que contenga.',
      },
      refusals: {
        'blueprint-cannot': { says: '{step}: {reason}. No se cambió nada.', hint: 'blueprint plan {file}' },
      },
    },
  },
  phrases: {
    en: ['apply a blueprint'],
    es: ['aplicar un plano'],
  },
  examples: [
    { say: 'blueprint apply lab', plans: 'blueprint-apply' },
    { say: 'blueprint apply lab until:storage', answers: true },
    { say: 'blueprint apply nowhere', refuses: 'blueprint-unknown' },
  ],
  async plan({ say, ...context }) {
    const { cluster, services } = context
    const { file, words, blueprint, current, steps, todo, impossible } = await planBlueprint(context)
    refuseWithoutQuorum(current.ha, cluster)
    const [first] = impossible
    if (first) {
      const reason = describeReason(first.reason, words)
      throw new Refused('blueprint-cannot', { file, step: stepTitle(first, words), reason })
    }
    if (todo.length === 0) {
      return answer({ title: say('nothing', { file }), state: 'ok', table: stepsTable(steps, words) })
    }
    const titles = todo.map((step) => stepTitle(step, words))
    const parts = todo.map(({ job: { worker, payload } }, i) => ({ worker, title: titles[i]!, payload }))
    const wiped = todo.flatMap(({ job }) => job.wipes ?? [])
    const haChanges = todo.flatMap(({ job }) =>
      job.worker === 'ha-config' ? (job.payload as { changes: HaChange[] }).changes : [],
    )
    // The role that the command for each step requires, so that a blueprint cannot bypass it.
    const roles = todo.map(({ job }) => services.catalogue.get(job.command.split(' ', 2).join(' '))?.command.role)
    return run(blueprintApply.job({ name: file, parts }), {
      title: say('title', { file, count: todo.length }),
      node: someNode(current.ha),
      shows: steps.map((step) => {
        const i = (todo as Step[]).indexOf(step)
        const { states } = words.blueprint
        const name = i < 0 ? stepTitle(step, words) : numbered(titles[i]!, i)
        return { name, value: states[step.state] }
      }),
      warnings: [
        ...wiped.map((lun) => say('wipes', { lun })),
        ...todo.flatMap(({ job }) => job.warnings ?? []),
        ...stopWarnings(current.ha, haChanges, words),
        ...describeWarnings(blueprint, current, words),
      ],
      explain: {
        shell: todo.map(({ job }) => job.shell),
        clicks: titles.map((step) => say('click', { step })),
      },
      state: { ha: haDecidedOn(current.ha), todo: parts },
      ...(roles.includes('admin') ? { role: 'admin' } : {}),
      ...(wiped.length > 0 ? { risk: 'destroys' } : {}),
    })
  },
})
