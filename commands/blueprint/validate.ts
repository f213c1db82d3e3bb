/**
 * The `blueprint validate` command, which runs the failure drills listed in a blueprint (a file that describes how the
 * cluster should be set up). The cluster must already match the blueprint.
 *
 * Each drill makes a node fail on purpose and checks that HA restarts its guests on the expected nodes in time. For
 * example, `{ drill: shutdown, node: pve1, expect: { 100: pve2 }, within: 180s }` in the `validate` section shuts down
 * pve1 and expects guest 100 to be back on pve2 within three minutes.
 *
 * This file checks all the drills before the first one starts. workers/blueprints/blueprint-validate.ts then runs them
 * one after another.
 */

import { z } from 'zod'
import { sidOf } from '../../src/cluster/guests/ha-state.ts'
import { answer, defineCommand, planJob } from '../../src/core/command.ts'
import { pickClockNode } from '../../src/core/evidence/node-liveness.ts'
import { findNode } from '../../src/core/guests/find.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg } from '../../src/core/values/args.ts'
import { everything } from '../../src/core/work/subjects.ts'
import { numbered } from '../../src/features/blueprints/describe.ts'
import { planBlueprint } from '../../src/features/blueprints/plan.ts'
import { type Blueprint, parseSeconds } from '../../src/features/blueprints/schema.ts'
import { describeChecks } from '../../src/features/drills/plan-card.ts'
import { listDrillTargets, planDrill, readDrillFacts, selectApprovedFacts } from '../../src/features/drills/predict.ts'
import blueprintValidate from '../../workers/blueprints/blueprint-validate.ts'
import { examples, text } from './validate.text.ts'

export default defineCommand({
  role: 'operator',
  risk: 'endangers',
  alsoNeeds: ['drill-approval'],
  subjects: { changes: ['guests-on:*'], uses: [everything] },
  workers: [blueprintValidate],
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  args: z.object({ file: arg.text({ names: 'localFile' }) }),
  positionals: ['file'],
  text,
  examples,
  async plan({ translate, userError, ...context }) {
    const { proxmox, cluster, services, signal } = context
    // Load the blueprint and compare it with the cluster. `counts` says how many differences remain.
    const { file, strings, blueprint, current, counts } = await planBlueprint(context)
    if (blueprint.validate.length === 0) {
      return answer({ title: translate('none', { file }), text: translate('noneText'), state: 'warning' })
    }
    if (counts.todo + counts.impossible > 0) throw userError('not-as-planned', { file, ...counts })

    const drills = await Promise.all(blueprint.validate.map(planBlueprintDrill))
    const { nodes } = current.ha
    const undrilledNodes = nodes.filter(({ name }) => drills.every(({ node }) => node !== name))

    return planJob(blueprintValidate.job({ name: file, drills: drills.map(({ drill }) => drill) }), {
      title: translate('title', { file, count: drills.length }),
      // Prefer a node that no drill takes down, because the job's node must stay online for the whole job.
      node: pickClockNode({ nodes: [...undrilledNodes, ...nodes] }),
      reserves: listDrillTargets(drills.map(({ plan }) => plan)),
      fields: drills.map(({ drill: { title, expect }, within }, i) => {
        const what = expect.map(({ name, to }) => translate('wanted', { name, to })).join(', ') || translate('runs')
        return { name: numbered(title, i), value: translate('within', { within, what }) }
      }),
      warnings: drills.flatMap(({ warnings }) => warnings),
      explain: {
        shell: drills.flatMap(({ node }) => [
          `pvesh create /nodes/${node}/status --command shutdown`,
          'ha-manager status',
        ]),
        clicks: drills.map(({ node, drill: { title } }) => translate('click', { drill: title, node })),
      },
      // If the predictions or checks change before the job starts, it has to be approved again.
      state: drills.map(({ plan }) => selectApprovedFacts(plan)),
    })

    /**
     * Plans one drill, and adds a warning for each guest that we don't predict to recover where the blueprint expects.
     * @throws UserError `validate-closed` if one of the drill's safety checks fails
     */
    async function planBlueprintDrill(entry: Blueprint['validate'][number]) {
      const { drill: kind, within } = entry
      const node = findNode(current.ha.nodes, entry.node, cluster).name
      const facts = await readDrillFacts(proxmox, { services, cluster, node, kind, signal })

      const expect = Object.entries(entry.expect).map(([vmid, to]) => {
        const guest = current.ha.guests.find((existing) => existing.vmid === Number(vmid))
        return { sid: guest ? sidOf(guest) : `vm:${vmid}`, name: guest?.name ?? vmid, to }
      })

      // `accept` is empty, so the drill may not take down any guest that HA doesn't manage.
      const order = { node, kind, accept: [], expectsNothing: expect.length === 0 }
      const plan = planDrill(facts, order)
      const failedChecks = describeChecks(plan.checks, 'fail', order, strings)
      if (failedChecks.length > 0) throw userError('validate-closed', { node, kind, checks: failedChecks.join('\n') })

      const warnings: string[] = []
      for (const { sid, name, to } of expect) {
        const predicted = plan.impact.predictions.find((prediction) => prediction.sid === sid)?.to
        if (predicted !== to)
          warnings.push(translate('other', { node, name, to, predicted: predicted ?? translate('stays') }))
      }
      warnings.push(...describeChecks(plan.checks, 'warn', order, strings))

      const title = translate('drill', { node, kind: strings.ha.impact.kinds[kind] })
      const drill = { title, drill: order, within: parseSeconds(within), expect }
      return { node, within, drill, warnings, plan }
    }
  },
})
