import { z } from 'zod'
import { haDecidedOn, refuseWithoutQuorum } from '../../src/cluster/guests/ha-state.ts'
import type { HaChange } from '../../src/cluster/ha/changes.ts'
import { stopWarnings } from '../../src/cluster/ha/config-plan.ts'
import { answer, defineCommand, run } from '../../src/core/command.ts'
import { Refused } from '../../src/core/errors.ts'
import { someNode } from '../../src/core/evidence/node-liveness.ts'
import type { Field } from '../../src/core/message.ts'
import { reads } from '../../src/core/needs.ts'
import type { Words } from '../../src/core/ports.ts'
import type { Services } from '../../src/core/services.ts'
import { arg } from '../../src/core/values/args.ts'
import { describeReason, numbered, stepsTable, stepTitle } from '../../src/features/blueprints/describe.ts'
import { planBlueprint } from '../../src/features/blueprints/plan.ts'
import { type Job, type Step, sections } from '../../src/features/blueprints/step.ts'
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

    const [blocked] = impossible
    if (blocked) {
      const reason = describeReason(blocked.reason, words)
      throw new Refused('blueprint-cannot', { file, step: stepTitle(blocked, words), reason })
    }
    if (todo.length === 0) {
      return answer({ title: say('nothing', { file }), state: 'ok', table: stepsTable(steps, words) })
    }

    const jobs = todo.map(({ job }) => job)
    const parts = todo.map((step) => ({
      worker: step.job.worker,
      title: stepTitle(step, words),
      payload: step.job.payload,
    }))
    const wipedLuns = jobs.flatMap(({ wipes }) => wipes ?? [])

    const details: Parameters<typeof run>[1] = {
      title: say('title', { file, count: todo.length }),
      node: someNode(current.ha),
      shows: describeSteps(steps, todo, words),
      warnings: [
        ...wipedLuns.map((lun) => say('wipes', { lun })),
        ...jobs.flatMap(({ warnings }) => warnings ?? []),
        ...stopWarnings(current.ha, listHaChanges(jobs), words),
        ...describeWarnings(blueprint, current, words),
      ],
      explain: {
        shell: jobs.map(({ shell }) => shell),
        clicks: parts.map(({ title }) => say('click', { step: title })),
      },
      state: { ha: haDecidedOn(current.ha), todo: parts },
    }
    if (jobs.some((job) => needsAdmin(job, services))) details.role = 'admin'
    if (wipedLuns.length > 0) details.risk = 'destroys'

    return run(blueprintApply.job({ name: file, parts }), details)
  },
})

/** Lists every step with its state. Those that will run are numbered. */
function describeSteps(steps: readonly Step[], todo: readonly Step[], words: Words): Field[] {
  return steps.map((step) => {
    const title = stepTitle(step, words)
    const name = todo.includes(step) ? numbered(title, todo.indexOf(step)) : title
    return { name, value: words.blueprint.states[step.state] }
  })
}

function listHaChanges(jobs: readonly Job[]): HaChange[] {
  const haJobs = jobs.filter(({ worker }) => worker === 'ha-config')
  return haJobs.flatMap(({ payload }) => (payload as { changes: HaChange[] }).changes)
}

/** A step needs the role of the chat command that does the same, so that a blueprint cannot bypass it. */
function needsAdmin(job: Job, { catalogue }: Services): boolean {
  const commandPath = job.command.split(' ', 2).join(' ')
  return catalogue.get(commandPath)?.command.role === 'admin'
}
