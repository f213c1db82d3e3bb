/**
 * The `blueprint apply` command. A blueprint is a YAML file that describes how a cluster should be set up, and this
 * command makes the changes that the cluster is still missing. If any of them is impossible, it changes nothing.
 *
 * Comparing the blueprint with the cluster yields a list of steps, each of which is the job of an ordinary command such
 * as `storage add`. The worker, workers/blueprints/blueprint-apply.ts, runs them in order as a single job, so one
 * confirmation covers them all. The command requires the admin role if any of its steps does.
 */

import { z } from 'zod'
import { getConfirmedHaState, refuseWithoutQuorum } from '../../src/cluster/guests/ha-state.ts'
import type { HaChange } from '../../src/cluster/ha/changes.ts'
import { stopWarnings } from '../../src/cluster/ha/config-plan.ts'
import { warnOfMigrations } from '../../src/cluster/ha/failover/check-change.ts'
import { withHaStartGuard } from '../../src/cluster/ha/guard-starts.ts'
import { answer, defineCommand, planJob } from '../../src/core/command.ts'
import { pickClockNode } from '../../src/core/evidence/node-liveness.ts'
import type { Field } from '../../src/core/message.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import type { Strings } from '../../src/core/ports.ts'
import type { Services } from '../../src/core/services.ts'
import { arg } from '../../src/core/values/args.ts'
import { everything } from '../../src/core/work/subjects.ts'
import { describeStepReason, numbered, stepsTable, stepTitle } from '../../src/features/blueprints/describe.ts'
import { planBlueprint } from '../../src/features/blueprints/plan.ts'
import { type ApplyStep, type Job, sections } from '../../src/features/blueprints/step.ts'
import { describeWarnings } from '../../src/features/blueprints/warnings.ts'
import blueprintApply from '../../workers/blueprints/blueprint-apply.ts'
import { examples, phrases, text } from './apply.text.ts'

export default defineCommand({
  role: 'operator',
  risk: 'endangers',
  alsoNeeds: ['approval-for-some-plans', 'admin-for-some-plans'],
  subjects: { changes: [everything] },
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  workers: [blueprintApply],
  args: z.object({ file: arg.text({ names: 'localFile' }), until: arg.choice(sections).optional() }),
  positionals: ['file'],
  text,
  phrases,
  examples,
  async plan({ translate, userError, ...context }) {
    const { cluster, services } = context
    // `current` is the cluster's present state. `todo` and `impossible` are the `steps` that are still to do or can't
    // be done.
    const { file, strings, blueprint, current, steps, todo, impossible } = await planBlueprint(context)
    refuseWithoutQuorum(current.ha, cluster)

    const [blocked] = impossible
    if (blocked) {
      const reason = describeStepReason(blocked.reason, strings)
      throw userError('blueprint-cannot', { file, step: stepTitle(blocked, strings), reason })
    }
    if (todo.length === 0) {
      return answer({ title: translate('nothing', { file }), state: 'ok', table: stepsTable(steps, strings) })
    }

    const jobs = todo.map(({ job }) => job)
    const parts = todo.map((step) => ({
      worker: step.job.worker,
      title: stepTitle(step, strings),
      payload: step.job.payload,
    }))
    const haChanges = listHaChanges(jobs)
    const wipedLuns = jobs.flatMap(({ wipes }) => wipes ?? [])

    const details: Parameters<typeof planJob>[1] = {
      title: translate('title', { file, count: todo.length }),
      node: pickClockNode(current.ha),
      fields: describeSteps(steps, todo, strings),
      warnings: [
        ...wipedLuns.map((lun) => translate('wipes', { lun })),
        ...jobs.flatMap(({ warnings }) => warnings ?? []),
        ...stopWarnings(current.ha, haChanges, strings),
        ...(await warnOfMigrations(context, current.ha, haChanges)),
        ...describeWarnings(blueprint, current, strings),
      ],
      explain: {
        shell: jobs.map(({ shell }) => shell),
        clicks: parts.map(({ title }) => translate('click', { step: title })),
      },
      state: { ha: getConfirmedHaState(current.ha), todo: parts },
    }
    if (jobs.some((job) => needsAdmin(job, services))) details.needs = 'admin'
    if (wipedLuns.length > 0) details.risk = 'destroys'

    return withHaStartGuard(context, listHaChanges(jobs), planJob(blueprintApply.job({ name: file, parts }), details))
  },
})

/** Returns a chat message field for each step, showing its state. The steps that will run are numbered. */
function describeSteps(steps: readonly ApplyStep[], todo: readonly ApplyStep[], strings: Strings): Field[] {
  return steps.map((step) => {
    const title = stepTitle(step, strings)
    const name = todo.includes(step) ? numbered(title, todo.indexOf(step)) : title
    return { name, value: strings.blueprint.states[step.state] }
  })
}

function listHaChanges(jobs: readonly Job[]): HaChange[] {
  const haJobs = jobs.filter(({ worker }) => worker === 'ha-config')
  return haJobs.flatMap(({ payload }) => (payload as { changes: HaChange[] }).changes)
}

/**
 * Returns whether the equivalent chat command is for admins only, so that a blueprint can't bypass that restriction.
 */
function needsAdmin(job: Job, { catalogue }: Services): boolean {
  // The first two words of the command line, such as `storage add`.
  const commandPath = job.command.split(' ', 2).join(' ')
  return catalogue.get(commandPath)?.command.role === 'admin'
}
