/**
 * The `vm migrate` command, which migrates a guest to another node. A running VM migrates live, while a running
 * container is stopped and started again.
 *
 * We first look for everything that ties the guest to its node, such as a local disk, a passed-through device or a
 * bridge that is missing on the target. All obstacles are reported together, each with its remedy.
 *
 * A guest under HA must be moved by HA, so we delegate it to `ha migrate`. workers/guests/guest-migrate.ts migrates any
 * other guest. In this file, a "closed" node is one that shouldn't receive guests because it is drained, in maintenance
 * mode or not ready for HA.
 */

import { z } from 'zod'
import { parseConfig } from '../../src/cluster/guests/config/parse.ts'
import { chooseStorage } from '../../src/cluster/guests/create/choose-storage.ts'
import {
  type ClosedNodes,
  findClosedNodes,
  openFirst,
  warnOfClosedNode,
} from '../../src/cluster/guests/create/closed-nodes.ts'
import { placeGuest, readCurrentWork } from '../../src/cluster/guests/create/placement.ts'
import { readLinkedClones } from '../../src/cluster/guests/disks/linked-clones.ts'
import { withoutZfsCaches } from '../../src/cluster/guests/free-memory.ts'
import { listMigratedVolumes, withEraseGuard } from '../../src/cluster/guests/guards/erase-guard.ts'
import { type GuestFacts, guestTitle } from '../../src/cluster/guests/guest.ts'
import { planGuestJob, readUnlockedGuest } from '../../src/cluster/guests/guest-command.ts'
import { toGuestId } from '../../src/cluster/guests/guest-job.ts'
import { refuseWithoutQuorum } from '../../src/cluster/guests/ha-state.ts'
import { readPlacementAhead } from '../../src/cluster/guests/prediction.ts'
import { modelGuest } from '../../src/cluster/ha/cluster-model.ts'
import { planDrain } from '../../src/cluster/ha/drain/drain.ts'
import { warnOfMemoryShortage } from '../../src/cluster/ha/memory-shortage.ts'
import {
  formatMigrationCommand,
  localDisksOf,
  type MigrationFacts,
  readMigrationFacts,
} from '../../src/cluster/ha/migration.ts'
import { findObstacles, type MigratedGuest } from '../../src/cluster/ha/obstacles/find-obstacles.ts'
import { readDetailsAhead } from '../../src/cluster/ha/obstacles/migration-details.ts'
import type { Obstacle, Route } from '../../src/cluster/ha/obstacles/obstacle.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import { createErrorFactory, refuseAll, UserError } from '../../src/core/errors.ts'
import { isUp } from '../../src/core/evidence/node-liveness.ts'
import { findNode } from '../../src/core/guests/find.ts'
import { createTranslate, interpolate } from '../../src/core/language.ts'
import { optionalField } from '../../src/core/message.ts'
import type { GuestPlacement } from '../../src/core/order.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg, MiB } from '../../src/core/values/args.ts'
import guestMigrate from '../../workers/guests/guest-migrate.ts'
import haMove from '../../workers/ha/ha-move.ts'
import haMigrate from '../ha/migrate.ts'
import { examples, phrases, text } from './migrate.text.ts'

const migrationError = createErrorFactory(text.en.errors)

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  subjects: { uses: ['guests-on:{node}'] },
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  // `ha migrate` plans the move of a guest under HA, and uses `ha-move`.
  workers: [guestMigrate, haMove],
  args: z.object({
    guest: arg.guest(),
    node: arg.node().optional(),
    local: arg.boolean().prefault('false'),
    storage: arg.storage('images', 'rootdir').optional(),
  }),
  positionals: ['guest', 'node'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, proxmox, cluster, translate, strings, services, caller, signal, userError } = context
    // Start fetching the data that `readMigrationFacts` needs below.
    readPlacementAhead(proxmox, signal)
    readDetailsAhead(proxmox, ({ vmid, name }) => [String(vmid), name].includes(args.guest), signal)
    const facts = await readUnlockedGuest(context, args.guest)
    const { guest, state, sid, nodes } = facts
    const { vmid, kind } = guest
    const migrationFacts = await readMigrationFacts(proxmox, (candidate) => candidate.vmid === vmid, signal)
    refuseWithoutQuorum(migrationFacts.snapshot.ha, cluster)

    const drained = (await services.drains.list(cluster)).map((drain) => drain.node)
    const closed = findClosedNodes(migrationFacts.snapshot.ha, drained)
    // Count the memory of ZFS's cache as free.
    const candidates = withoutZfsCaches(nodes, migrationFacts.snapshot.zfsCaches)
    const running = state.status !== 'stopped'
    const isMovedByHa = migrationFacts.model.managed.some(
      (managed) => managed.sid === sid && managed.wanted !== 'ignored',
    )

    // Choose the target node, taking into account what other jobs are doing.
    const choice: GuestPlacement = {
      name: guest.name,
      memoryBytes: running ? parseConfig(facts.config).memoryMiB * MiB : 0,
      nodes:
        args.node === undefined
          ? listTargets(migrationFacts, facts, closed)
          : [findNode(nodes, args.node, cluster).name],
      // Keep the best-ranked node for an HA guest, because HA would move it away again from a node that its rules rank
      // lower.
      prefers: isMovedByHa ? 'usual' : 'emptiest',
    }
    const placement = placeGuest(choice, { nodes: candidates, guests: facts.guests }, await readCurrentWork(context))
    const target = findNode(candidates, placement.nodes[0]!, cluster)
    const node = target.name
    if (node === guest.node)
      return answer({ title: translate('there', { guest: guestTitle(guest), node }), state: 'ok' })

    const mode = chooseMode(facts)
    const storage =
      args.storage && chooseStorage(facts.storages, node, { kind, storage: args.storage, disk: { bytes: 0 } }).storage

    // Proxmox copies local disks without being asked, except in a live migration.
    const copy = { isAllowed: args.local || storage !== undefined || mode !== 'live', storage }
    const model = { ...modelGuest(guest, migrationFacts.snapshot), running }
    const { obstacles, doubts } = judgeTarget(migrationFacts, model, node, copy)
    refuseAll(
      obstacles.map(({ why, isLate, key, storage }) => {
        const values = { key, storage, vmid, node }
        // If the obstacle is only unknown because Proxmox didn't respond in time, suggest trying again.
        if (isLate) return userError('migrate-late', values)
        return userError(`migrate-${why}`, values)
      }),
    )

    if (guest.template) {
      const disks = localDisksOf(migrationFacts.snapshot, vmid)
      const { vmids } = await readLinkedClones(services.volumes(cluster), guest, disks, signal)
      if (vmids.length > 0) throw userError('migrate-has-clones', { clones: vmids.join(', '), first: vmids[0]! })
    }

    if (isMovedByHa) {
      if (storage !== undefined) throw userError('storage-under-ha', { vmid, storage })
      const { strings } = haMigrate.text[caller.language]
      const haPlan = await haMigrate.plan({
        ...context,
        args: { guest: String(vmid), node },
        translate: createTranslate(strings),
      })
      return haPlan.kind === 'job' ? { ...haPlan, defaults: { node }, placement } : haPlan
    }

    // Plan an ordinary migration. It needs a confirmation if it restarts the guest or has any warning.
    const localDisks = localDisksOf(migrationFacts.snapshot, vmid).map(({ key }) => key)
    const migration = { target: node, running, localDisks: args.local || localDisks.length > 0, storage }

    const warnings = warnOfMemoryShortage(
      { ...migrationFacts.model, guests: [model] },
      [{ sid, target: node }],
      strings,
    )
    warnings.push(...warnOfClosedNode(node, closed, strings))
    for (const { why, key } of doubts) {
      warnings.push(
        translate('doubt', { node, why: interpolate(strings.hosts.stays[why], { key, node, guest: vmid }) }),
      )
    }

    const migrationPlan = planGuestJob(context, facts, guestMigrate.job({ ...toGuestId(guest), ...migration }), {
      values: { node },
      fields: [
        { name: strings.labels.node, value: `${guest.node} → ${node}` },
        { name: translate('mode'), value: translate(mode) },
        ...optionalField(
          translate('copied'),
          localDisks.map((key) => (storage ? `${key} → ${storage}` : key)).join(', '),
        ),
      ],
      warnings,
      risk: mode === 'restart' || warnings.length > 0 ? 'endangers' : undefined,
      shell: formatMigrationCommand(guest, migration),
    })
    const plan = await withEraseGuard(context, facts, listMigratedVolumes(facts, facts.config), migrationPlan)
    return plan.kind === 'job' ? { ...plan, defaults: { node }, placement } : plan
  },
})

/** Separates what prevents the migration from what may only prevent a start on the target, which deserves a warning. */
function judgeTarget(
  { snapshot }: MigrationFacts,
  guest: MigratedGuest,
  target: string,
  copy: Route['copy'],
): { obstacles: Obstacle[]; doubts: Obstacle[] } {
  // A container's device, such as `/dev/net/tun`, often exists on every node, and Proxmox doesn't check it.
  const isGuess = ({ why }: Obstacle): boolean => why === 'passthrough' && guest.sid.startsWith('ct:')
  const obstacles = findObstacles(snapshot, guest, target, copy).filter((obstacle) => !isGuess(obstacle))
  // Put local disks last. The error message gets the button of the first obstacle, and copying disks only helps once
  // the others are solved.
  obstacles.sort((a, b) => Number(a.why === 'local-disk') - Number(b.why === 'local-disk'))

  const doubts = findObstacles(snapshot, { ...guest, running: true, isRestarted: true }, target, copy).filter(
    ({ why }) => ['passthrough', 'bridge', 'threads', 'machine'].includes(why),
  )
  return { obstacles, doubts }
}

/** Returns the migration mode. Proxmox can't migrate a container live, so it stops it and starts it on the target. */
function chooseMode({ guest, state }: GuestFacts): 'offline' | 'live' | 'restart' {
  if (state.status === 'stopped') return 'offline'
  return guest.kind === 'qemu' ? 'live' : 'restart'
}

/** How many target nodes to consider. Each one costs a simulated drain of the whole node. */
const maxTargets = 4

/**
 * Returns the nodes that `node drain` would choose for this guest, best first. If none can accept it, returns some
 * other online node, so that we can report the obstacles for that node.
 */
function listTargets(migrationFacts: MigrationFacts, { guest, sid, nodes }: GuestFacts, closed: ClosedNodes): string[] {
  const targets: string[] = []
  while (targets.length < maxTargets) {
    const avoid = [...closed.keys(), ...targets]
    const [move] = planDrain(migrationFacts, guest.node, { copies: true, only: sid, avoid }).moves
    if (!move || avoid.includes(move.target)) break
    targets.push(move.target)
  }
  if (targets.length > 0) return targets

  const others = nodes.filter((member) => member.name !== guest.node && isUp(member))
  const target = openFirst(others, closed)[0]?.name

  if (target === undefined) throw migrationError('no-other-node')
  if (closed.get(target) === 'maintenance') throw new UserError('ha-in-maintenance', { node: target })
  if (closed.get(target) === 'not-ready') throw new UserError('ha-node-not-ready', { node: target })
  return [target]
}
