/**
 * The `impact` command, which predicts what would happen if a node or storage failed. It applies Proxmox's HA rules to
 * the current configuration and changes nothing. (`drill run` tests the prediction for real.)
 *
 * It has four forms, in the order of the code:
 * - `impact` compares the loss of each node.
 * - `impact STORAGE` lists the guests that depend on that storage.
 * - `impact pve1 kind:storage storage:NAME` covers a single node losing access to a storage.
 * - `impact pve1` shows which guests HA would restart where, and whether the cluster and Ceph would keep working.
 */
import { z } from 'zod'
import { judgeHaSnapshot } from '../src/cluster/guests/ha-state.ts'
import { type PlacementFacts, readPlacementAhead, readPlacementFacts } from '../src/cluster/guests/prediction.ts'
import { withoutOfflineNodes } from '../src/cluster/guests/storage-users.ts'
import { listWrongClocks } from '../src/cluster/ha/describe-protection.ts'
import { readEachNodeStop, readNodeStop } from '../src/cluster/ha/node-stop.ts'
import { anyNodeImpactCard } from '../src/cluster/ha/prediction/any-node-card.ts'
import { drillKinds } from '../src/cluster/ha/prediction/impact.ts'
import { type ImpactFacts, nodeImpactCard, storageImpactCard } from '../src/cluster/ha/prediction/impact-card.ts'
import { locateQuorumIn } from '../src/cluster/ha/prediction/own-loss.ts'
import { readSpareNodes } from '../src/cluster/hosts/spare-nodes.ts'
import { findStorage } from '../src/cluster/storage/find-storage.ts'
import { closestMatches } from '../src/core/closest-matches.ts'
import { type Answer, answer, defineCommand, type PlanContext } from '../src/core/command.ts'
import { hasLeftCluster, listRemainingNodes, pickClockNode } from '../src/core/evidence/node-liveness.ts'
import type { Language } from '../src/core/language.ts'
import { readPermissions } from '../src/core/permissions.ts'
import { arg } from '../src/core/values/args.ts'
import type { Guest, StorageConfig } from '../src/proxmox/port.ts'
import { examples, phrases, text } from './impact.text.ts'

type Context = PlanContext<unknown, typeof text.en>

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  args: z.object({
    what: arg.node().optional(),
    kind: arg.choice(drillKinds).prefault('power'),
    storage: arg.storage().optional(),
  }),
  positionals: ['what'],
  text,
  phrases,
  examples,
  async plan({ args, proxmox, cluster, strings, services, caller, signal, userError }) {
    const context = { strings, language: caller.language }
    // Start fetching the HA data while we work out which node or storage the user means.
    readPlacementAhead(proxmox, signal)
    const [{ nodes, guests }, storages] = await Promise.all([
      proxmox.resources({ signal }),
      proxmox.storageConfig({ signal }),
    ])

    // Adds where Quorum itself runs (`own`).
    const readFacts = async (placement: PlacementFacts): Promise<ImpactFacts> => ({
      placement,
      own: await locateQuorumIn(placement, services.power, cluster),
    })

    const { kind } = args
    const remainingNodes = listRemainingNodes(nodes)
    const subjectArg = args.what ?? args.storage
    // No node or storage was given, so compare the loss of each node.
    if (subjectArg === undefined && kind !== 'storage' && remainingNodes.length > 0) {
      const sparesReading = readSpareNodes({ proxmox, services, cluster, signal })
      const vmids = chooseGuestsToRead(withoutOfflineNodes(guests, nodes))
      const needsConfig = ({ vmid }: Guest): boolean => vmids.has(vmid)
      const { stops, snapshot } = await readEachNodeStop(proxmox, { nodes: remainingNodes, kind }, needsConfig, signal)
      const facts = await readFacts(snapshot)
      const losses = stops.map((stop) => ({ stop, facts }))
      return answer(withWrongClocks(anyNodeImpactCard(losses, context, await sparesReading), snapshot, caller.language))
    }

    // Look the name up as both a node and a storage. A node wins if both exist.
    const subject = subjectArg ?? pickClockNode({ nodes })
    const lowerCaseName = subject.trim().toLowerCase()
    const node = nodes.find(({ name }) => name.toLowerCase() === lowerCaseName)
    const storage = storages.find((row) => row.storage.toLowerCase() === lowerCaseName)?.storage
    if (storage !== undefined && !node) {
      const placement = await readPlacementFacts(proxmox, () => true, signal)
      return answer(storageImpactCard(storage, undefined, await readFacts(placement), context))
    }

    if (!node) {
      const names = [...remainingNodes, ...storages.map((row) => row.storage)]
      const similar = closestMatches(subject, names)
      const listed = similar.length > 0 ? similar : names
      const values = { cluster, given: subject, names: listed.join(', '), first: listed[0] ?? '' }
      throw userError('no-such-subject', values)
    }

    const { name } = node
    if (hasLeftCluster(node)) throw userError('already-offline', { node: name })
    // The user named a node. It either loses one storage or fails completely.
    if (args.kind === 'storage') {
      const lostStorage = chooseLostStorage(args.storage, storages, name, { cluster, userError })
      const placement = await readPlacementFacts(proxmox, (guest) => guest.node === name, signal)
      return answer(storageImpactCard(lostStorage, name, await readFacts(placement), context))
    }

    const { snapshot: placement, ...stop } = await readNodeStop(proxmox, { node: name, kind: args.kind }, signal)
    const card = nodeImpactCard(stop, await readFacts(placement), context)
    return answer(withWrongClocks(card, placement, caller.language))
  },
})

/** Names any wrong clock, because Proxmox's interface shows a dead HA service there, which contradicts the card. */
function withWrongClocks(card: Answer, { ha }: PlacementFacts, language: Language): Answer {
  const faults = listWrongClocks(judgeHaSnapshot(ha), language)
  if (faults.length === 0) return card

  const field = { name: 'HA', value: faults.map(({ text }) => text).join('\n'), tone: 'warning' } as const
  return { ...card, fields: [...(card.fields ?? []), field] }
}

/**
 * The most guest configurations to read when comparing all nodes, since each takes a request. For an HA-managed guest
 * beyond this limit, the prediction is "unknown".
 */
const maxConfigReads = 300

/**
 * Returns the VMIDs whose configuration we read. HA-managed guests come first, because any other guest stays down with
 * its node regardless of its configuration.
 */
function chooseGuestsToRead(guests: readonly Guest[]): Set<number> {
  const managed = guests.filter(({ haState }) => haState !== undefined)
  const others = guests.filter(({ haState, status }) => haState === undefined && status !== 'stopped')
  return new Set([...managed, ...others].slice(0, maxConfigReads).map(({ vmid }) => vmid))
}

/**
 * Returns the name of the storage that the node loses, which the user must specify.
 * @throws UserError `which-storage` with the node's shared storages if none was given, or an error from `findStorage`
 */
function chooseLostStorage(
  typedStorage: string | undefined,
  storages: StorageConfig[],
  node: string,
  { cluster, userError }: Pick<Context, 'cluster' | 'userError'>,
): string {
  if (typedStorage !== undefined) return findStorage(storages, typedStorage, cluster).storage

  const shared = storages.filter((row) => row.shared && (row.nodes?.includes(node) ?? true))
  const names = shared.map(({ storage }) => storage)
  throw userError('which-storage', { node, names: names.join(', '), first: names[0] ?? '' })
}
