/**
 * The `node drain` command, which migrates all guests off a node and lists those that have to stay, with the reason.
 *
 * Proxmox has a maintenance mode for this, but no API for it. So workers/nodes/node-drain.ts migrates the guests one by
 * one, and Quorum itself remembers that the node is drained.
 *
 * HA doesn't know about the drain, and would immediately move back any guest that prefers this node. The job therefore
 * first disables this "failback" for those guests. `node undrain` reverts both the migrations and the failback
 * settings.
 */

import { z } from 'zod'
import { withMigrationGuard } from '../../src/cluster/guests/guards/erase-guard.ts'
import { getConfirmedHaState, type HaSnapshot, refuseWithoutQuorum, sidOf } from '../../src/cluster/guests/ha-state.ts'
import { type PlacementFacts, readPlacementAhead } from '../../src/cluster/guests/prediction.ts'
import { judgeIntake } from '../../src/cluster/guests/receiving-nodes.ts'
import { wordForNodes } from '../../src/cluster/guests/site-advice.ts'
import { planDrain, type StayingGuest } from '../../src/cluster/ha/drain/drain.ts'
import { warnOfMemoryShortage } from '../../src/cluster/ha/memory-shortage.ts'
import { readMigrationFacts } from '../../src/cluster/ha/migration.ts'
import { failbackLine, findFailbacksToDisable } from '../../src/cluster/nodes/maintenance/failback.ts'
import { describeMove, describeStay, moveLine } from '../../src/cluster/nodes/maintenance/move-guests.ts'
import { answer, defineCommand, planJob } from '../../src/core/command.ts'
import { findNode, readResources } from '../../src/core/guests/find.ts'
import { interpolate } from '../../src/core/language.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg } from '../../src/core/values/args.ts'
import { wholeNode } from '../../src/core/work/subjects.ts'
import type { Version } from '../../src/proxmox/port.ts'
import nodeDrain from '../../workers/nodes/node-drain.ts'
import { examples, phrases, text } from './drain.text.ts'

export default defineCommand({
  role: 'operator',
  risk: 'endangers',
  subjects: wholeNode,
  permissions: [readPermissions.cluster, readPermissions.nodes, readPermissions.guests, readPermissions.storages],
  workers: [nodeDrain],
  args: z.object({ node: arg.node(), local: arg.boolean().prefault('false') }),
  positionals: ['node'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, proxmox, cluster, translate, strings, services, signal, userError } = context
    // Start fetching the data that `readMigrationFacts` needs below.
    readPlacementAhead(proxmox, signal)
    const [{ nodes }, { version }] = await Promise.all([
      readResources(proxmox, signal),
      proxmox.capabilities({ signal }),
    ])
    const drainedNodes = (await services.drains.list(cluster)).map((drain) => drain.node)
    const node = findNode(nodes, args.node, cluster).name

    const facts = await readMigrationFacts(proxmox, (guest) => guest.node === node, signal)
    const { ha } = facts.snapshot
    refuseWithoutQuorum(ha, cluster)

    // Choose a target for each guest, avoiding other drained nodes. `stays` lists the guests that can't move.
    const { moves, stays } = planDrain(facts, node, { copies: args.local, avoid: drainedNodes })
    const stayFields = [...stays, ...listTemplates(ha, node)].map((stay) => describeStay(stay, node, strings))

    const hasNoGuests = moves.length === 0 && stays.length === 0
    if (hasNoGuests && drainedNodes.includes(node)) {
      return answer({
        title: translate('empty', { node }),
        text: interpolate(strings.hosts.drained, { node }),
        state: 'ok',
      })
    }

    if (moves.length === 0 && stays.length > 0) {
      const wouldCopyingHelp = !args.local && stays.some(({ why }) => why === 'local-disk')
      const next = wouldCopyingHelp ? `node drain ${node} local:true` : `node status ${node}`
      const reasons = stayFields.map(({ name, value }) => `${name} ${value}`).join('; ')
      // On a single node, `wordForNodes` selects a message that doesn't assume there is another node to move to.
      throw userError('nothing-moves', { node, stays: reasons, next, ...wordForNodes(facts.model.nodes) })
    }

    const failbacks = findFailbacksToDisable(ha, moves)
    const ids = failbacks.map(({ id }) => id).join(', ')

    const fields = [...moves.map((move) => describeMove(move, strings)), ...stayFields]
    if (failbacks.length > 0)
      fields.push({ name: translate('failbacks'), value: translate('failbacksAre', { ids, node }) })
    fields.push({ name: translate('afterwards'), value: translate('afterwardsIs', { node }) })
    if (hasMaintenanceMode(version))
      fields.push({ name: translate('maintenance'), value: translate('maintenanceIs', { node }) })

    const warnings = warnOfMemoryShortage(facts.model, moves, strings)
    if (ha.groups !== undefined && failbacks.length > 0) warnings.push(translate('groups', { ids }))
    if (mayGetGuestsBack(facts.snapshot, node)) warnings.push(translate('rebalances', { node }))

    const shell = [
      ...failbacks.map((place) => failbackLine(place, { isOn: false })),
      ...moves.map(moveLine),
      'pvesh get /cluster/resources --type vm',
    ]

    // `bounces` marks the moves that HA would undo. The job doesn't need it, because it gets `failbacks` instead.
    const plan = planJob(nodeDrain.job({ node, failbacks, moves: moves.map(({ bounces, ...move }) => move) }), {
      title: translate('title', { node, moves: moves.length, stays: stayFields.length }),
      node,
      fields,
      warnings,
      explain: { shell, clicks: [translate('click', { node })] },
      state: { ha: getConfirmedHaState(ha), moves, stays },
    })
    return withMigrationGuard(context, facts.snapshot, moves, plan)
  },
})

/**
 * Returns whether the version has `ha-manager crm-command node-maintenance` (pve-ha-manager 3.6, in Proxmox VE 7.4).
 */
const hasMaintenanceMode = ({ major, minor }: Version): boolean => major > 7 || (major === 7 && minor >= 4)

/** Lists the node's templates. They don't run, so a drain leaves them where they are. */
function listTemplates({ guests }: HaSnapshot, node: string): StayingGuest[] {
  const templates = guests.filter((guest) => guest.node === node && guest.template)
  return templates.map((template) => ({ sid: sidOf(template), name: template.name, why: 'template', key: '' }))
}

/**
 * Returns whether HA's rebalancing may put guests on the node again. Proxmox doesn't know about the drain, and its
 * scheduler sees an empty node as the best choice.
 */
function mayGetGuestsBack({ ha, options = {} }: PlacementFacts, node: string): boolean {
  const { scheduler = 'basic', rebalancesOnStart = false, rebalancesByLoad = false } = options
  const isRebalancing = rebalancesOnStart || (rebalancesByLoad && scheduler !== 'basic')
  return isRebalancing && ha.managed.length > 0 && judgeIntake(ha, node) === 'open'
}
