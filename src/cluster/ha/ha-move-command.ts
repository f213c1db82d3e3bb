/**
 * The shared definition of `ha migrate` and `ha relocate`, which ask Proxmox's high availability (HA) manager to move a
 * guest. A migration moves a running VM live. A relocation stops the guest and starts it on the other node.
 *
 * Proxmox only queues the request, and the manager later drops one that it cannot fulfil without telling the caller. So
 * the plan checks beforehand what would stop the move: the guest's HA state, the target node, the affinity rules, and
 * disks or devices that cannot follow. It also warns if HA would move the guest straight back ("failback").
 *
 * Planning only reads. The worker `ha-move` sends the request.
 */
import { z } from 'zod'
import {
  type Aliases,
  type Command,
  defineCommand,
  type Example,
  type Phrases,
  planJob,
  type RunPlan,
} from '../../core/command.ts'
import { UserError } from '../../core/errors.ts'
import { findNode } from '../../core/guests/find.ts'
import { type Bilingual, defineTexts, interpolate } from '../../core/language.ts'
import { readPermissions } from '../../core/permissions.ts'
import type { Template } from '../../core/placeholders.ts'
import type { ProxmoxPort, Strings } from '../../core/ports.ts'
import { arg } from '../../core/values/args.ts'
import type { JobRequest } from '../../core/worker.ts'
import {
  disarmedState,
  findManaged,
  type HaSnapshot,
  readHa,
  refuseWithoutQuorum,
  sidOf,
  vmidOfSid,
} from '../guests/ha-state.ts'
import { judgeIntake, receivingNodes } from '../guests/receiving-nodes.ts'
import { effectsOfMove, findNodeAffinity, type MoveEffects, preferredNodes, toAffinities } from './affinity.ts'
import { findObstacles, readMigrationFacts } from './migration.ts'

interface MovePayload {
  sid: string
  name: string
  how: 'migrate' | 'relocate'
  from: string
  target: string
  /** Guests that HA moves with it, because a rule keeps them together. */
  along: string[]
  /** HA will fail it back from the target, because its affinity rule prefers another node. */
  failsBack?: true
}

interface MoveText {
  summary: string
  title: Template<'guest' | 'node'>
  running: Template<'guest' | 'node'>
  /** A warning that says what the move means for a VM. */
  vm?: Template<'node'>
  /** The same for a container. */
  ct: Template<'node'>
}

interface MoveCommandDefinition {
  how: MovePayload['how']
  aliases: Aliases
  text: Bilingual<MoveText>
  /** Free-text wordings that also lead to this command. */
  phrases: Phrases
  examples: readonly Example[]
}

/** The worker `ha-move`. It is passed in because files in src/ may not import workers. */
interface MoveWorker {
  job(payload: MovePayload): JobRequest
}

type ManagedGuest = ReturnType<typeof findManaged>

/** Builds one of the two commands from its texts and its kind of move. */
export function haMoveCommand(worker: MoveWorker, definition: MoveCommandDefinition): Command {
  const { how, aliases, text, phrases, examples } = definition

  return defineCommand({
    aliases,
    role: 'operator',
    risk: 'changes',
    subjects: { uses: ['ha'] },
    permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
    args: z.object({ guest: arg.guest(), node: arg.node() }),
    positionals: ['guest', 'node'],
    text: { en: addSharedText(text.en, sharedText.en), es: addSharedText(text.es, sharedText.es) },
    phrases,
    examples,

    async plan({ args, proxmox, cluster, translate, services, caller, signal }) {
      const strings = services.strings[caller.language]
      const snapshot = await readHa(proxmox, signal)
      refuseWithoutQuorum(snapshot, cluster)

      const guest = findManaged(snapshot, args.guest, cluster)
      const { sid, name, vmid, title } = guest
      const node = findNode(snapshot.nodes, args.node, cluster).name
      const { sourceNode } = checkManagerAccepts(snapshot, guest, node)

      const effects = effectsOfMove(toAffinities(snapshot), sid, node, mapGuestsToNodes(snapshot))
      refuseByRules(effects, { name, guest: vmid, node })

      const { along } = effects
      const failback = predictFailback(snapshot, guest, node)
      const payload: MovePayload = { sid, name, how, from: sourceNode, target: node, along }
      if (failback) payload.failsBack = true
      await refuseObstacles(proxmox, payload, strings, signal)

      const fields = [{ name: strings.labels.node, value: `${sourceNode} → ${node}` }]
      if (along.length > 0) fields.push({ name: translate('along'), value: along.join(', ') })

      const warnings: string[] = []
      const vmWarning = text[caller.language].vm
      if (sid.startsWith('ct:')) warnings.push(translate('ct', { node }))
      else if (vmWarning) warnings.push(interpolate(vmWarning, { node }))
      if (failback) warnings.push(translate('failsBack', { ...failback, node, vmid }))

      const click =
        how === 'migrate' ? interpolate(strings.ha.clicks.move, { guest: vmid, node }) : strings.ha.clicks.noClicks
      const plan: Omit<RunPlan, 'kind' | 'job' | 'state'> = {
        title: translate('title', { guest: title, node }),
        running: translate('running', { guest: title, node }),
        node: sourceNode,
        fields,
        warnings,
        explain: { shell: [`ha-manager ${how} ${sid} ${node}`], clicks: [click] },
      }
      if (stopsRunningGuest(snapshot, payload)) plan.risk = 'endangers'

      return planJob(worker.job(payload), plan)
    },
  })
}

/** @throws UserError if the HA manager would drop the request */
function checkManagerAccepts(snapshot: HaSnapshot, guest: ManagedGuest, node: string): { sourceNode: string } {
  const values = { name: guest.name, guest: guest.vmid, node }
  if (disarmedState(snapshot)) throw new UserError('ha-is-disarmed', values)

  const entry = snapshot.entries.find(({ type, sid }) => type === 'service' && sid === guest.sid)
  if (!entry || entry.state === 'queued') throw new UserError('ha-still-queued', values)
  if (entry.crmState === 'error') throw new UserError('ha-error-first', values)
  if (guest.resource.state === 'ignored') throw new UserError('ha-is-ignored', values)
  if (entry.node === node) throw new UserError('ha-already-there', values)

  const intake = judgeIntake(snapshot, node)
  if (intake === 'maintenance') throw new UserError('ha-in-maintenance', values)
  if (intake !== 'open') throw new UserError('ha-node-not-ready', values)

  const isBusy = ['migrate', 'relocate', 'fence', 'recovery', 'freeze'].includes(entry.crmState ?? '')
  if (isBusy) throw new UserError('ha-is-busy', { ...values, state: entry.state ?? '' })

  return { sourceNode: entry.node }
}

/** Finds the rule by which HA would move the guest away from the target again, and the nodes that this rule prefers. */
function predictFailback(
  snapshot: HaSnapshot,
  { sid, resource }: ManagedGuest,
  target: string,
): { rule: string; preferred: string } | undefined {
  const affinities = toAffinities(snapshot)
  const rule = findNodeAffinity(affinities, sid)?.name
  if (rule === undefined) return undefined

  const group = snapshot.groups?.find((candidate) => candidate.group === rule)
  const hasFailback = resource.failback && !group?.nofailback
  const preferred = preferredNodes(affinities, sid, receivingNodes(snapshot))
  if (!hasFailback || preferred.includes(target)) return undefined

  return { rule, preferred: preferred.join(', ') }
}

/** @throws UserError `ha-cannot-move` if the guest, or one that moves with it, cannot get to the target or start there */
async function refuseObstacles(
  proxmox: ProxmoxPort,
  { sid, along, how, target }: MovePayload,
  strings: Strings,
  signal: AbortSignal,
): Promise<void> {
  const movedSids = [sid, ...along]
  const facts = await readMigrationFacts(proxmox, (guest) => movedSids.includes(sidOf(guest)), signal)
  const movedGuests = facts.model.guests.filter((guest) => movedSids.includes(guest.sid))

  for (const guest of movedGuests) {
    const duringMove = { ...guest, running: guest.running && how === 'migrate' }
    const obstacle = findObstacles(facts, duringMove, target, { isAllowed: true }).find(({ why }) => why !== 'unknown')
    if (!obstacle) continue

    const values = { name: guest.name, guest: vmidOfSid(guest.sid), key: obstacle.key, node: target }
    throw new UserError('ha-cannot-move', { ...values, why: interpolate(strings.hosts.stays[obstacle.why], values) })
  }
}

/** HA stops a running guest to relocate it, and to migrate a container. */
function stopsRunningGuest({ guests }: HaSnapshot, { sid, along, how }: MovePayload): boolean {
  const movedSids = [sid, ...along]
  const runningGuests = guests.filter((guest) => movedSids.includes(sidOf(guest)) && guest.status !== 'stopped')
  return runningGuests.some(({ kind }) => how === 'relocate' || kind === 'lxc')
}

/** Maps each guest under HA to its node, or to the one that it is migrating to. */
function mapGuestsToNodes({ entries, manager }: HaSnapshot): Record<string, string> {
  const haGuests = entries.filter(({ type }) => type === 'service')
  return Object.fromEntries(haGuests.map(({ sid = '', node }) => [sid, manager?.services[sid]?.target ?? node]))
}

/** @throws UserError if an affinity rule keeps the guest, or one that moves with it, away from the node */
function refuseByRules(effects: MoveEffects, values: { name: string; guest: number; node: string }): void {
  const [barred] = effects.barred
  if (barred) throw new UserError('ha-not-allowed', { ...values, sid: barred.sid, rule: barred.rule })

  const [blocking] = effects.blocking
  if (blocking) throw new UserError('ha-is-blocked', { ...values, sid: blocking.sid, rule: blocking.rule })
}

/** The type leaves out `vm`, because `translate` takes only the texts that both commands have. */
function addSharedText({ summary, ...strings }: Omit<MoveText, 'vm'>, shared: typeof sharedText.en) {
  return { summary, args: shared.args, strings: { ...shared.strings, ...strings } }
}

const sharedText = defineTexts({
  en: {
    args: { guest: 'Name or VMID', node: 'The node to move it to' },
    strings: {
      along: 'Moves with it',
      failsBack:
        'Affinity rule {rule} prefers {preferred}: HA fails it back there at once. To keep it on {node}: ha set {vmid} failback:false',
    },
  },
  es: {
    args: { guest: 'Nombre o VMID', node: 'El nodo de destino' },
    strings: {
      along: 'Se mueve también',
      failsBack:
        'La regla de afinidad {rule} prefiere {preferred}: HA devuelve el guest ahí enseguida (failback). Para dejarlo en {node}: ha set {vmid} failback:false',
    },
  },
})
