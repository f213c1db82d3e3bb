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
import { listDrillTargets, planDrill, readDrillFacts, selectApprovedPart } from '../../src/features/drills/predict.ts'
import blueprintValidate from '../../workers/blueprints/blueprint-validate.ts'

export default defineCommand({
  aliases: { es: ['validar'] },
  role: 'operator',
  risk: 'endangers',
  subjects: { changes: ['guests-on:*'], uses: [everything] },
  // The blueprint file may only exist on the bot's machine, so the worker doesn't plan the job again before it starts.
  isPlannedOnce: true,
  approval: 'drill',
  // A command's workers are usually inferred from its examples, but none of the examples below produces a job.
  workers: [blueprintValidate],
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  args: z.object({ file: arg.text() }),
  positionals: ['file'],
  text: {
    en: {
      summary: 'Run the drills of a blueprint to prove that the cluster works as described',
      act: "Run a blueprint's drills",
      args: { file: 'Name of the blueprint, such as azuay' },
      strings: {
        title: 'Validate blueprint {file} (drills: {count})',
        drill: 'Failure of {node} ({kind})',
        wanted: '{name} on {to}',
        within: 'within {within}: {what}',
        runs: 'as predicted',
        none: 'Blueprint {file} has no drills',
        noneText: 'To add one: validate: [{ drill: shutdown, node: pve1, expect: { 100: pve2 }, within: 180s }]',
        other:
          'Failure of {node}: the blueprint expects {name} on {to}, but predicted is {predicted}. See: impact {node}',
        stays: 'no recovery',
        click: '{drill}: select node {node}, then Shutdown; watch Datacenter → HA; power the node on again',
      },
      errors: {
        'not-as-planned': {
          says: 'The cluster does not match blueprint {file} yet: {todo} steps to do, {impossible} not possible.',
          hint: 'blueprint plan {file}',
        },
        'validate-closed': {
          says: 'The drill on {node} cannot start:\n{checks}',
          hint: 'drill plan {node} kind:{kind}',
        },
      },
    },
    es: {
      summary: 'Ejecutar los simulacros de un plano para probar que el clúster funciona como se describe',
      act: 'Validar un plano',
      args: { file: 'Nombre del plano, por ejemplo azuay' },
      strings: {
        title: 'Validar el plano {file} (simulacros: {count})',
        drill: 'Falla de {node} ({kind})',
        wanted: '{name} en {to}',
        within: 'en {within}: {what}',
        runs: 'como está previsto',
        none: 'El plano {file} no tiene simulacros',
        noneText: 'Para agregar uno: validate: [{ drill: shutdown, node: pve1, expect: { 100: pve2 }, within: 180s }]',
        other: 'Falla de {node}: el plano espera a {name} en {to}, pero está previsto {predicted}. Mira: impact {node}',
        stays: 'ninguna recuperación',
        click: '{drill}: selecciona el nodo {node}, luego Shutdown; mira Datacenter → HA; enciende el nodo otra vez',
      },
      errors: {
        'not-as-planned':
          'El clúster todavía no coincide con el plano {file}: {todo} pasos por hacer, {impossible} no son posibles.',
        'validate-closed': 'El simulacro en {node} no puede empezar:\n{checks}',
      },
    },
  },
  examples: [
    { input: 'blueprint validate azuay', refuses: 'not-as-planned' },
    { input: 'blueprint validate nowhere', refuses: 'blueprint-unknown' },
  ],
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
      drilled: listDrillTargets(drills.map(({ plan }) => plan)),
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
      state: drills.map(({ plan }) => selectApprovedPart(plan)),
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
