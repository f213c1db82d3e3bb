/**
 * The `node update` command, which installs updates on the nodes one by one. As with `node reboot`, only an admin can
 * request it, but an operator may approve it.
 *
 * For each node, workers/nodes/node-update.ts checks quorum and Ceph, drains the node (migrates its guests away),
 * installs the updates, reboots if there is a new kernel, and migrates the guests back. This file works out every drain
 * in advance, so that we can reject the command before the first node is touched.
 *
 * An API token can't install updates. That takes either a worker process with the root password, or a user who pastes
 * one shell command on each node.
 */

import { z } from 'zod'
import { withMigrationGuard } from '../../src/cluster/guests/guards/erase-guard.ts'
import { sidOf, vmidOfSid } from '../../src/cluster/guests/ha-state.ts'
import type { ClusterModel } from '../../src/cluster/ha/cluster-model.ts'
import { type Drain, planDrain } from '../../src/cluster/ha/drain/drain.ts'
import { locateQuorumIn } from '../../src/cluster/ha/prediction/own-loss.ts'
import { describeQdevice } from '../../src/cluster/hosts/describe-qdevice.ts'
import type { OwnLocation } from '../../src/cluster/hosts/own-place.ts'
import { requireRepositories } from '../../src/cluster/hosts/packages/repositories.ts'
import { readSpareNodes } from '../../src/cluster/hosts/spare-nodes.ts'
import { previewRollingReboots } from '../../src/cluster/nodes/guard/preview.ts'
import { describeTaskWait, isFreeOfTasks } from '../../src/cluster/nodes/guard/running-tasks.ts'
import { kindOfMove, moveLine } from '../../src/cluster/nodes/maintenance/move-guests.ts'
import { requireRootAccess } from '../../src/cluster/nodes/root-access.ts'
import { asDetail } from '../../src/core/cards/marks.ts'
import { joinFirstNames } from '../../src/core/cards/name-list.ts'
import { defineCommand, planJob } from '../../src/core/command.ts'
import { listAbsentNodes } from '../../src/core/evidence/node-liveness.ts'
import { hasSecondNode } from '../../src/core/evidence/second-node.ts'
import { findAnyNode } from '../../src/core/guests/find.ts'
import { interpolate } from '../../src/core/language.ts'
import { known } from '../../src/core/observed.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import type { Strings } from '../../src/core/ports.ts'
import { arg } from '../../src/core/values/args.ts'
import { byWorker } from '../../src/core/work/own-work.ts'
import { requireHealthy } from '../../src/features/updates/cluster-checks.ts'
import { listStays, readRunningFacts } from '../../src/features/updates/node-guests.ts'
import { updateError } from '../../src/features/updates/texts.ts'
import { listGuests, maxListedCount } from '../../src/features/updates/update-job.ts'
import nodeUpdate from '../../workers/nodes/node-update.ts'
import { examples, phrases, text } from './update.text.ts'

const updateArgs = z.object({
  node: arg.node().optional(),
  local: arg.boolean().prefault('false'),
  shutdown: arg.boolean().prefault('false'),
  reboot: arg.boolean().prefault('true'),
  root: arg.boolean().prefault('true'),
})
type Args = z.output<typeof updateArgs>

export default defineCommand({
  role: 'operator',
  risk: 'destroys',
  alsoNeeds: ['admin-requester'],
  subjects: { changes: ['node:{node}'], uses: ['guest:*', 'ha'] },
  // Don't wait for an update that is already running. `plan` rejects the second one instead.
  waitsForCommands: { allBut: ['node update'] },
  permissions: [readPermissions.cluster, readPermissions.nodes, readPermissions.guests, readPermissions.storages],
  workers: [nodeUpdate],
  args: updateArgs,
  positionals: ['node'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, proxmox, cluster, translate, strings, services, caller, signal, userError } = context
    const [{ members }, spares] = await Promise.all([
      proxmox.clusterStatus({ signal }),
      readSpareNodes({ proxmox, services, cluster, signal }),
    ])

    const [runningUpdate] = await services.work.listUnfinished(cluster, byWorker('node-update'))
    if (runningUpdate) throw userError('update-running', { job: runningUpdate.id })

    // Choose the nodes and their order. Drained nodes go first, so that we finish the node at which an earlier update
    // stopped before touching another.
    const drainedNodes = (await services.drains.list(cluster)).map(({ node }) => node)
    // Skip offline nodes, but not a drained one, unless it is a spare (deliberately switched off).
    const absentNodes = listAbsentNodes(members)
      .filter((name) => !drainedNodes.includes(name) || spares.includes(name))
      .sort()
    const chosenMembers =
      args.node === undefined
        ? members.filter(({ name }) => !absentNodes.includes(name))
        : [findAnyNode(members, args.node, cluster)]
    const names = chosenMembers.map(({ name }) => name).sort((a, b) => a.localeCompare(b, 'en', { numeric: true }))
    const nodes = [
      ...names.filter((name) => drainedNodes.includes(name)),
      ...names.filter((name) => !drainedNodes.includes(name)),
    ]

    // Check that the cluster can do without each node in turn, and that each node can be drained.
    const voters = await requireHealthy(proxmox, nodes, caller.language, absentNodes)
    const warnings = await requireRepositories(proxmox, nodes, caller.language, { signal })
    const usesRoot = args.root && (await services.hasRootWorker(cluster))
    if (usesRoot) await requireRootAccess(services, cluster, nodes, signal)

    const facts = await readRunningFacts(proxmox, nodes, signal)
    // Don't move guests to a drained node that this update leaves out, since it stays drained.
    const avoid = drainedNodes.filter((node) => !nodes.includes(node))
    const drains = nodes.map((node) => ({ node, ...planDrain(facts, node, { copies: args.local, avoid }) }))
    for (const drain of drains) requireDrainable(drain, args, facts.model, strings)

    const tasks = args.reboot ? await previewRollingReboots(proxmox, nodes, caller.language, { signal }) : known([])
    const taskWait = { work: services.work, cluster, language: caller.language }
    const taskFields = isFreeOfTasks(tasks) ? [] : [await describeTaskWait(tasks, taskWait)]

    const moves = drains.flatMap((drain) => drain.moves)
    const stays = drains.flatMap((drain) => drain.stays)
    const restartingMoves = moves.filter((move) => kindOfMove(move) === 'restarts')
    const movesWithLocalDisks = moves.filter(({ localDisks }) => localDisks)
    // Collect the warnings, including whether the update affects the machine on which Quorum or its Redis runs.
    const quorumLocation = await locateQuorumIn(facts.snapshot, services.power, cluster)
    const quorumHostNodes =
      quorumLocation.kind === 'node' ? [quorumLocation.node, ...quorumLocation.redisNodes] : quorumLocation.redisNodes

    const qdeviceNote = describeQdevice(voters.qdevice, caller.language)
    if (qdeviceNote) warnings.push(qdeviceNote.text)
    const skippedNodes = absentNodes.filter((name) => args.node === undefined || !spares.includes(name))
    if (skippedNodes.length > 0) warnings.push(translate('absent', { nodes: skippedNodes.join(', ') }))
    if (restartingMoves.length > 0)
      warnings.push(translate('restarts', { guests: listGuests(restartingMoves, caller.language) }))
    if (movesWithLocalDisks.length > 0)
      warnings.push(translate('copies', { guests: listGuests(movesWithLocalDisks, caller.language) }))
    if (stays.length > 0 && args.reboot)
      warnings.push(translate('shutDown', { guests: listGuests(stays, caller.language) }))
    if (quorumHostNodes.some((node) => nodes.includes(node))) warnings.push(translate('ownNode'))
    warnings.push(
      ...warnOfOwnGuest(
        quorumLocation,
        { moves: restartingMoves, stays: args.reboot ? stays : [] },
        facts.model,
        strings,
      ),
    )

    const isSingleNode = !hasSecondNode(members)
    const stepsAlone = args.reboot ? 'aloneWithReboot' : 'aloneWithoutReboot'
    const stepsInCluster = args.reboot ? 'withReboot' : 'withoutReboot'
    const nodeFields = drains.map(({ node, moves }) => ({
      name: node,
      value: isSingleNode
        ? strings.ha.onlyNode
        : translate(drainedNodes.includes(node) ? 'drained' : 'moves', { count: moves.length }),
      tone: 'off' as const,
    }))

    const job = nodeUpdate.job({
      nodes,
      isSingleNode,
      usesRoot,
      mayCopyDisks: args.local,
      mayReboot: args.reboot,
      stayingSids: stays.map(({ sid }) => sid).sort(),
      absentNodes: absentNodes.length > 0 ? absentNodes : undefined,
      retryLine: formatUpdateCommand(args),
    })
    const plan = planJob(job, {
      title: translate('title', { nodes: joinFirstNames(nodes, caller.language, maxListedCount) }),
      node: nodes[0]!,
      needs: 'admin',
      fields: [
        ...nodeFields,
        ...taskFields,
        { name: translate('steps'), value: translate(isSingleNode ? stepsAlone : stepsInCluster) },
        asDetail({ name: translate('installation'), value: translate(usesRoot ? 'byRoot' : 'byPaste') }),
      ],
      warnings,
      explain: {
        shell: drains.flatMap(({ node, moves }) => [
          `# ${node}`,
          ...moves.map(moveLine),
          'apt-get update',
          'apt-get dist-upgrade',
        ]),
        clicks: nodes.map((node) => translate(isSingleNode ? 'aloneClick' : 'click', { node })),
      },
      // The approval is only valid while the same guests would have to be restarted.
      state: restartingMoves.map(({ sid }) => sid).sort(),
    })
    return withMigrationGuard(context, facts.snapshot, moves, plan)
  },
})

/**
 * Returns a warning if the update would restart or shut down the guest in which Quorum itself runs. `moves` must only
 * contain migrations that restart their guest, and `stays` only guests that will be shut down.
 */
function warnOfOwnGuest(own: OwnLocation, { moves, stays }: Drain, model: ClusterModel, { hosts }: Strings): string[] {
  if (own.kind === 'unknown') return [interpolate(hosts.ownUnknown, { stated: own.stated })]
  if (own.kind !== 'guest') return []

  const isOwn = ({ sid }: { sid: string }): boolean => sid === sidOf(own.guest)
  if (!moves.some(isOwn) && !stays.some(isOwn)) return []

  // The job restarts the other guests after the reboot, but can't restart the one that it runs in. That guest needs HA
  // or `onboot` to come back.
  const comesBack = moves.some(isOwn) || model.managed.some(isOwn) || model.guests.find(isOwn)?.onBoot
  return [interpolate(hosts.ownGuest[comesBack ? 'restarts' : 'stops'], { vmid: own.guest.vmid })]
}

/**
 * Throws if guests can't leave a node that may be rebooted, unless the user passed `shutdown:true`. Even then, it
 * throws if one of them is under HA and the shutdown policy is `migrate` or `failover`.
 */
function requireDrainable(
  { node, stays }: Drain & { node: string },
  args: Args,
  { managed, policy, nodes }: ClusterModel,
  strings: Strings,
): void {
  if (stays.length === 0 || !args.reboot) return

  if (!args.shutdown) {
    const wouldCopyingHelp = !args.local && stays.some(({ why }) => why === 'local-disk')
    const next = formatUpdateCommand(wouldCopyingHelp ? { ...args, local: true } : { ...args, shutdown: true })
    const textCode = hasSecondNode(nodes) ? undefined : 'update-stops-guests'
    throw updateError('update-cannot-drain', { node, stays: listStays(stays, node, strings), next, textCode })
  }

  const stayingHaGuest = stays.find(({ sid }) =>
    managed.some((resource) => resource.sid === sid && resource.wanted !== 'ignored'),
  )
  if (stayingHaGuest && (policy === 'migrate' || policy === 'failover')) {
    throw updateError('update-ha-policy', { name: stayingHaGuest.name, guest: vmidOfSid(stayingHaGuest.sid), policy })
  }
}

function formatUpdateCommand({ node, local, shutdown, reboot, root }: Args): string {
  const parts = ['node update']
  if (node) parts.push(node)
  if (local) parts.push('local:true')
  if (shutdown) parts.push('shutdown:true')
  if (!reboot) parts.push('reboot:false')
  if (!root) parts.push('root:false')
  return parts.join(' ')
}
