/**
 * The shared implementation of `ha migrate` and `ha relocate`, which ask Proxmox's high availability (HA) manager to
 * move a guest. A migration moves a running VM live, while a relocation stops the guest and starts it on the other
 * node.
 *
 * Proxmox only queues the request, and the manager silently drops it later if it can't be carried out. So we check up
 * front for everything that would prevent the move: the guest's HA state, the target node, the affinity rules, and
 * disks or devices that can't follow. We also warn if HA would move the guest straight back ("failback"), and ask for
 * confirmation if that second migration could fail, because HA doesn't check it.
 *
 * Nothing is changed here. The `ha-move` worker sends the request.
 */

import { z } from 'zod'
import {
  type Command,
  type DeclaredWorker,
  defineCommand,
  type Example,
  type JobPlan,
  type Phrases,
  planJob,
  transientWarning,
} from '../../core/command.ts'
import { createErrorFactory, UserError } from '../../core/errors.ts'
import { findNode } from '../../core/guests/find.ts'
import { type Bilingual, defineTexts, interpolate, type Language } from '../../core/language.ts'
import { bestEffort } from '../../core/observed.ts'
import { readPermissions } from '../../core/permissions.ts'
import type { Template } from '../../core/placeholders.ts'
import type { Strings } from '../../core/ports.ts'
import { arg } from '../../core/values/args.ts'
import type { JobRequest } from '../../core/worker.ts'
import type { Proxmox } from '../../proxmox/port.ts'
import { withMigrationGuard } from '../guests/guards/erase-guard.ts'
import {
  disarmedState,
  findManaged,
  type HaSnapshot,
  readHa,
  refuseWithoutQuorum,
  sidOf,
  vmidOfSid,
} from '../guests/ha-state.ts'
import { judgeIntake } from '../guests/receiving-nodes.ts'
import { readMissingStorage } from '../guests/stranded/stranded.ts'
import { type Affinities, effectsOfMove, type MoveEffects } from './affinity.ts'
import { type ModelGuest, modelGuest } from './cluster-model.ts'
import { describeUncheckedMigrations } from './failover/check-migrations.ts'
import { warnOfMemoryShortage } from './memory-shortage.ts'
import { type MigrationFacts, readMigrationFacts } from './migration.ts'
import { toEffectiveAffinities } from './misplaced-guests.ts'
import { type MoveBack, predictMoveBack, warnOfMoveBack } from './move-back.ts'
import { findObstacles, type MigratedGuest } from './obstacles/find-obstacles.ts'

interface MovePayload {
  sid: string
  name: string
  how: 'migrate' | 'relocate'
  from: string
  target: string
  /** The guests that HA moves along with this one, because a rule keeps them together. */
  along: string[]
  /** Set if HA may immediately move the guest off the target again, so that the job waits to see whether it does. */
  failsBack?: true
}

interface MoveText {
  summary: string
  act: string
  aliases: readonly string[]
  title: Template<'guest' | 'node'>
  running: Template<'guest' | 'node'>
  /** A warning that explains the effect of the move on a VM. */
  vm?: Template<'node'>
  /** The same warning for a container. */
  ct: Template<'node'>
}

interface MoveCommandDefinition {
  how: MovePayload['how']
  text: Bilingual<MoveText>
  /** Free-text phrases that also trigger this command. */
  phrases: Phrases
  examples: readonly Example[]
}

/** The `ha-move` worker. It is passed in because files in `src/` may not import workers. */
interface MoveWorker extends DeclaredWorker {
  job(payload: MovePayload): JobRequest
}

type ManagedGuest = ReturnType<typeof findManaged>

/** Builds `ha migrate` or `ha relocate` from its texts and its kind of move. */
export function haMoveCommand(worker: MoveWorker, definition: MoveCommandDefinition): Command {
  const { how, text, phrases, examples } = definition

  return defineCommand({
    role: 'operator',
    risk: 'changes',
    // The move depends on the HA configuration, so it takes turns with jobs that change it.
    subjects: { uses: ['ha'] },
    permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
    workers: [worker],
    args: z.object({ guest: arg.guest(), node: arg.node() }),
    positionals: ['guest', 'node'],
    text: {
      en: addSharedText(text.en, sharedText.en, haMoveErrors.en),
      es: addSharedText(text.es, sharedText.es, haMoveErrors.es),
    },
    phrases,
    examples,

    async plan(context) {
      const { args, proxmox, cluster, translate, strings, caller, signal } = context
      const localization = { strings, language: caller.language }
      const snapshot = await readHa(proxmox, signal)
      refuseWithoutQuorum(snapshot, cluster)

      const guest = findManaged(snapshot, args.guest, cluster)
      const { sid, name, vmid, title } = guest
      const node = findNode(snapshot.nodes, args.node, cluster).name
      // Reject a move that the manager would drop, that a rule forbids, or that a disk or device prevents.
      await refuseStranded(proxmox, snapshot, { vmid, name, target: node }, { strings, signal })
      const { sourceNode } = checkManagerAccepts(snapshot, guest, node)

      const affinities = toEffectiveAffinities(snapshot, [])
      const effects = effectsOfMove(affinities, sid, node, mapGuestsToNodes(snapshot))
      refuseByRules(snapshot, effects, { name, guest: vmid, node })

      const along = listMovedCompanions(snapshot, effects, node)
      const movedSids = [sid, ...along]
      const payload: MovePayload = { sid, name, how, from: sourceNode, target: node, along }
      const facts = await readMigrationFacts(proxmox, (candidate) => movedSids.includes(sidOf(candidate)), signal)
      refuseObstacles(facts, payload, localization)

      // Predict whether HA will move the guest back. We can't if a rule has settings that we don't recognize.
      const unknownRules = listUnknownRules(affinities, movedSids)
      const moveBack = unknownRules.length === 0 ? predictMoveBack(snapshot, movedSids, node) : undefined
      const movesBackAtOnce = moveBack?.when === 'at-once'
      const moveBackObstacles = movesBackAtOnce ? findMoveBackObstacles(facts, movedSids, moveBack, localization) : []
      if (movesBackAtOnce || unknownRules.length > 0) payload.failsBack = true

      // Describe the move and its side effects for the user.
      const fields = [{ name: strings.labels.node, value: `${sourceNode} → ${node}` }]
      if (along.length > 0) fields.push({ name: translate('along'), value: along.join(', ') })

      const dangers = warnOfDangers(facts, payload, strings)
      // The job reports the move itself, and waits for a move back unless the guest first has to be started.
      const warnings = dangers.map(transientWarning)
      const vmWarning = text[caller.language].vm
      if (sid.startsWith('ct:')) warnings.push(transientWarning(translate('ct', { node })))
      else if (vmWarning) warnings.push(transientWarning(interpolate(vmWarning, { node })))
      if (moveBack) {
        const warning = warnOfMoveBack(moveBack, caller.language)
        warnings.push(moveBack.when === 'once-started' ? warning : transientWarning(warning))
      }
      for (const obstacle of moveBackObstacles) warnings.push(translate('moveBackHindered', obstacle))
      for (const { name: rule, unknownKeys } of unknownRules)
        warnings.push(translate('unknownRule', { rule, keys: unknownKeys.join(', '), node }))

      const click =
        how === 'migrate' ? interpolate(strings.ha.clicks.move, { guest: vmid, node }) : strings.ha.clicks.noClicks
      const plan: Omit<JobPlan, 'kind' | 'job' | 'state'> = {
        title: translate('title', { guest: title, node }),
        running: translate('running', { guest: title, node }),
        node: sourceNode,
        fields,
        warnings,
        explain: { shell: [`ha-manager ${how} ${sid} ${node}`], clicks: [click] },
      }
      // Require a confirmation if the move causes downtime or may do so, or if the move back could fail.
      if (stopsRunningGuest(snapshot, payload) || dangers.length > 0 || moveBackObstacles.length > 0)
        plan.risk = 'endangers'

      return withMigrationGuard(context, facts.snapshot, [{ sid }], planJob(worker.job(payload), plan))
    },
  })
}

/**
 * Checks the HA state of the guest and the target node, and returns the node that the guest is on now.
 * @throws UserError if the HA manager would drop the request
 */
function checkManagerAccepts(snapshot: HaSnapshot, guest: ManagedGuest, node: string): { sourceNode: string } {
  const values = { name: guest.name, guest: guest.vmid, node }
  if (disarmedState(snapshot)) throw new UserError('ha-is-disarmed', values)

  const entry = snapshot.entries.find(({ type, sid }) => type === 'service' && sid === guest.sid)
  if (!entry || entry.state === 'queued') throw new UserError('ha-still-queued', values)
  if (entry.crmState === 'error') throw new UserError('ha-error-first', values)
  if (guest.resource.state === 'ignored') throw new UserError('ha-is-ignored', values)
  if (entry.node === node) throw new UserError('ha-already-there', values).withAlreadyDone()

  const intake = judgeIntake(snapshot, node)
  if (intake === 'maintenance') throw new UserError('ha-in-maintenance', values)
  if (intake !== 'open') throw new UserError('ha-node-not-ready', values)

  const isBusy = ['migrate', 'relocate', 'fence', 'recovery', 'freeze'].includes(entry.crmState ?? '')
  if (isBusy) throw new UserError('ha-is-busy', { ...values, state: entry.state ?? '' })

  return { sourceNode: entry.node }
}

/** Returns the guests that really move along. HA skips those that it ignores or that are already on the target. */
function listMovedCompanions(snapshot: HaSnapshot, { along }: MoveEffects, target: string): string[] {
  const nodeBySid = mapGuestsToNodes(snapshot)
  const isIgnored = (sid: string) => snapshot.managed.some((other) => other.sid === sid && other.state === 'ignored')
  return along.filter((sid) => nodeBySid[sid] !== target && !isIgnored(sid))
}

/** Returns the enabled rules of these guests that have keys that Quorum doesn't recognize. */
function listUnknownRules({ nodeAffinities, resourceAffinities }: Affinities, sids: readonly string[]) {
  const rules = [...nodeAffinities, ...resourceAffinities].filter(({ disabled }) => !disabled)
  return rules.filter((rule) => rule.unknownKeys.length > 0 && rule.sids.some((sid) => sids.includes(sid)))
}

interface Localization {
  strings: Strings
  language: Language
}

/** The placeholder values for a message that explains why a guest can't migrate to a node. */
type ObstacleDescription = {
  name: string
  guest: number
  key: string
  node: string
  why: string
}

/** Describes the first definite obstacle to the migration, if any. Local disks are allowed, because HA copies them. */
function describeFirstObstacle(
  facts: MigrationFacts,
  guest: ModelGuest,
  target: string,
  localization: Localization,
): ObstacleDescription | undefined {
  const obstacle = findObstacles(facts.snapshot, guest, target, { isAllowed: true }).find(
    ({ why }) => why !== 'unknown',
  )
  if (!obstacle) return undefined

  const values = { name: guest.name, guest: vmidOfSid(guest.sid), key: obstacle.key, node: target }
  const text =
    obstacle.why === 'cpu' ? sharedText[localization.language].lacksCpu : localization.strings.hosts.stays[obstacle.why]
  return { ...values, why: interpolate(text, values) }
}

/** Returns the guest and those that move along with it, in the state that they have during the move. */
function listMovedGuests({ model }: MigrationFacts, { sid, along, how }: MovePayload): (ModelGuest & MigratedGuest)[] {
  const movedGuests = model.guests.filter((guest) => guest.sid === sid || along.includes(guest.sid))
  // A relocation stops the guest first, so the limits of a live migration don't apply.
  return movedGuests.map((guest) => ({ ...guest, isRestarted: how !== 'migrate' }))
}

/** Returns warnings if the target lacks memory, or if we couldn't read whether a guest can run there. */
function warnOfDangers(facts: MigrationFacts, payload: MovePayload, strings: Strings): string[] {
  const { target } = payload
  const guests = listMovedGuests(facts, payload)
  const moves = guests.map(({ sid }) => ({ sid, target }))
  const warnings = warnOfMemoryShortage(facts.model, moves, strings)

  const isUnchecked = (guest: ModelGuest): boolean =>
    findObstacles(facts.snapshot, guest, target, { isAllowed: true }).some(({ why }) => why === 'unknown')
  const uncheckedNames = guests.filter(isUnchecked).map(({ name }) => name)
  if (uncheckedNames.length > 0) warnings.push(describeUncheckedMigrations(uncheckedNames, strings))
  return warnings
}

/**
 * Throws if the guest's own node lacks one of its storages. Such a guest is in HA's state `error` or keeps failing to
 * migrate, and the advice for those states wouldn't help it.
 * @throws UserError `ha-cannot-move`
 */
async function refuseStranded(
  proxmox: Proxmox,
  { guests }: HaSnapshot,
  { vmid, name, target }: { vmid: number; name: string; target: string },
  { strings, signal }: { strings: Strings; signal: AbortSignal },
): Promise<void> {
  const guest = guests.find((candidate) => candidate.vmid === vmid)
  if (!guest || !['error', 'migrate', 'relocate'].includes(guest.haState ?? '')) return

  const missing = await bestEffort(readMissingStorage(proxmox, guest, signal), "the guest's HA state is refused next")
  if (!missing || missing.isCdrom) return

  const values = { name, guest: vmid, key: missing.key, node: target }
  throw new UserError('ha-cannot-move', { ...values, why: interpolate(strings.hosts.stays.stranded, values) })
}

/**
 * Throws if the guest, or one that moves along with it, can't get to the target or can't start there.
 * @throws UserError `ha-cannot-move`
 */
function refuseObstacles(facts: MigrationFacts, payload: MovePayload, localization: Localization): void {
  for (const guest of listMovedGuests(facts, payload)) {
    const obstacle = describeFirstObstacle(facts, guest, payload.target, localization)
    if (obstacle) throw new UserError('ha-cannot-move', obstacle)
  }
}

/**
 * Returns the first obstacle, if any, for each running guest that HA would move back. That migration is live even after
 * a relocation, and the guest then has the CPU of the node that the user asked for.
 */
function findMoveBackObstacles(
  facts: MigrationFacts,
  sids: readonly string[],
  { from, targets }: MoveBack,
  localization: Localization,
): ObstacleDescription[] {
  const { snapshot } = facts
  const guests = snapshot.ha.guests.filter((guest) => sids.includes(sidOf(guest)))
  const arrivedGuests = guests.map((guest) => modelGuest({ ...guest, node: from }, snapshot))

  return arrivedGuests
    .filter(({ running }) => running)
    .flatMap((guest) =>
      targets.flatMap((target) => describeFirstObstacle(facts, guest, target, localization) ?? []).slice(0, 1),
    )
}

/** Returns whether the move causes downtime. HA stops a running guest to relocate it, and to migrate a container. */
function stopsRunningGuest({ guests }: HaSnapshot, { sid, along, how }: MovePayload): boolean {
  const movedSids = [sid, ...along]
  const runningGuests = guests.filter((guest) => movedSids.includes(sidOf(guest)) && guest.status !== 'stopped')
  return runningGuests.some(({ kind }) => how === 'relocate' || kind === 'lxc')
}

/** Maps each HA guest to its node or, if it is migrating, to its destination. */
function mapGuestsToNodes({ entries, manager }: HaSnapshot): Record<string, string> {
  const haGuests = entries.filter(({ type }) => type === 'service')
  return Object.fromEntries(haGuests.map(({ sid = '', node }) => [sid, manager?.services[sid]?.target ?? node]))
}

/** Throws a user error if an affinity rule keeps the guest, or one that moves along with it, off the target node. */
function refuseByRules(
  { groups = [] }: HaSnapshot,
  effects: MoveEffects,
  values: { name: string; guest: number; node: string },
): void {
  const [barred] = effects.barred
  if (barred && groups.some(({ group }) => group === barred.rule)) {
    throw moveError('ha-group-restricted', { ...values, group: barred.rule })
  }
  if (barred) throw new UserError('ha-not-allowed', { ...values, sid: barred.sid, rule: barred.rule })

  const [blocking] = effects.blocking
  if (blocking) throw new UserError('ha-is-blocked', { ...values, sid: blocking.sid, rule: blocking.rule })
}

/**
 * Merges a command's texts with the shared ones. The type omits `vm`, as `translate` only takes keys that both have.
 */
function addSharedText(
  { summary, act, aliases, ...strings }: Omit<MoveText, 'vm'>,
  shared: typeof sharedText.en,
  errors: typeof haMoveErrors.en,
) {
  return { summary, act, aliases, args: shared.args, strings: { ...shared.strings, ...strings }, errors }
}

/** The errors of both commands. `vm migrate` includes them too, because it delegates to `ha migrate` for HA guests. */
export const haMoveErrors = defineTexts({
  en: {
    'ha-group-restricted': {
      says: 'HA group {group} is restricted and does not allow {name} on {node}.',
      hint: 'ha groups',
    },
  },
  es: {
    'ha-group-restricted': 'El grupo de HA {group} es restringido (restricted) y no permite {name} en {node}.',
  },
})

const moveError = createErrorFactory(haMoveErrors.en)

const sharedText = defineTexts({
  en: {
    args: { guest: 'Name or VMID', node: 'The node to move it to' },
    lacksCpu: 'its CPU type is host, and {node} lacks features of the CPU that it comes from',
    strings: {
      along: 'Moves with it',
      moveBackHindered: 'When HA then migrates {name} to {node}, that can fail or crash it: {why}',
      unknownRule:
        'Affinity rule {rule} has settings that Quorum does not know ({keys}), so it is unknown whether HA leaves the guest on {node}.',
    },
  },
  es: {
    args: { guest: 'Nombre o VMID', node: 'El nodo de destino' },
    lacksCpu: 'su tipo de CPU es host, y a {node} le faltan funciones de la CPU de origen',
    strings: {
      along: 'Se mueve también',
      moveBackHindered: 'Cuando HA migre después {name} a {node}, la migración puede fallar o tumbar el guest: {why}',
      unknownRule:
        'La regla de afinidad {rule} tiene ajustes que Quorum no conoce ({keys}), así que no se sabe si HA deja el guest en {node}.',
    },
  },
})
