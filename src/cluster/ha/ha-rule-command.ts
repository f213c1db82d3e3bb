/**
 * The shared implementation of `ha together` and `ha apart`, which differ only in their texts and the kind of rule.
 *
 * Both save a resource affinity rule, a feature of Proxmox VE 9 and later. For example, `ha apart 100 101` creates the
 * rule `apart-100-101`, and high availability (HA) then keeps those two guests on different nodes. If a rule with that
 * name and kind already exists, its guests are replaced.
 *
 * We reject a rule that contradicts other rules. Nothing is changed here: the `ha-config` worker makes the change.
 */
import { z } from 'zod'
import {
  type Command,
  type DeclaredWorker,
  defineCommand,
  type Example,
  type Phrases,
  planJob,
} from '../../core/command.ts'
import { createErrorFactory, UserError } from '../../core/errors.ts'
import { type Bilingual, defineTexts } from '../../core/language.ts'
import { readPermissions } from '../../core/permissions.ts'
import type { Template } from '../../core/placeholders.ts'
import { arg } from '../../core/values/args.ts'
import { anyNode } from '../../core/work/subjects.ts'
import type { JobRequest } from '../../core/worker.ts'
import {
  findNamedGuests,
  type HaSnapshot,
  parseRuleName,
  readHa,
  refuseWithoutQuorum,
  sidOf,
  vmidOfSid,
} from '../guests/ha-state.ts'
import { wordForNodes } from '../guests/site-advice.ts'
import { type HaChange, ruleSettings, withoutUnchanged } from './changes.ts'
import { planChanges, refuseConflicts } from './config-plan.ts'
import { withFailoverCheck } from './failover/check-change.ts'

/** Whether HA keeps the guests on one node or on different nodes. Proxmox calls this positive or negative affinity. */
type RuleKind = 'together' | 'apart'

interface RuleCommandDefinition {
  kind: RuleKind
  text: Bilingual<RuleText>
  /** Free-text phrases that also trigger this command. */
  phrases: Phrases
  examples: readonly Example[]
}

interface RuleText {
  summary: string
  act: string
  aliases: readonly string[]
  title: Template<'sids'>
  /** The title to show while the job is running. */
  running: Template<'rule'>
  /** A warning that explains what HA will do once the rule exists. */
  effect: Template<never>
}

/** The `ha-config` worker. It is passed in because files in `src/` may not import workers. */
interface ConfigWorker extends DeclaredWorker {
  job(payload: { changes: HaChange[] }): JobRequest
}

const maxDefaultNameLength = 60

export function haRuleCommand(worker: ConfigWorker, definition: RuleCommandDefinition): Command {
  const { kind, text, phrases, examples } = definition

  return defineCommand({
    role: 'operator',
    risk: 'changes',
    // Take turns with jobs that change this rule (if the user named it) or HA, or that move guests off any node, since
    // HA may send the guests anywhere.
    subjects: { changes: ['group:{name?}'], uses: ['ha', anyNode] },
    permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
    workers: [worker],
    args: z.object({ guests: arg.text(), name: arg.text().optional() }),
    positionals: ['guests'],
    text: { en: addSharedText(text.en, sharedText.en), es: addSharedText(text.es, sharedText.es) },
    phrases,
    examples,

    async plan(context) {
      const { args, proxmox, cluster, translate, strings, signal } = context
      const [snapshot, { version }] = await Promise.all([readHa(proxmox, signal), proxmox.capabilities({ signal })])
      refuseWithoutQuorum(snapshot, cluster)
      // The cluster only has rules once all its nodes run version 9 and Proxmox has converted the old HA groups.
      if (!snapshot.rules && version.major >= 9) throw new UserError('ha-groups-not-migrated')
      if (!snapshot.rules)
        throw new UserError('ha-since-nine', { version: version.version, ...wordForNodes(snapshot.nodes) })

      const sids = resolveGuestSids(snapshot, args.guests, cluster)
      const rule = parseRuleName(args.name ?? buildDefaultName(kind, sids))
      const changes = computeChanges(snapshot, { kind, rule, sids })

      if (kind === 'apart') refuseIfManagerKnowsTooFewNodes(snapshot, sids.length)
      refuseConflicts(snapshot, changes, rule)

      const plan = planChanges(snapshot, changes, strings, [translate('effect')])
      const jobPlan = planJob(worker.job({ changes }), {
        title: translate('title', { sids: sids.join(', ') }),
        running: translate('running', { rule }),
        ...plan,
      })
      // Add warnings if the new rule would cause a risky migration or leave a guest unable to fail over.
      return withFailoverCheck(context, jobPlan)
    },
  })
}

/** Resolves the names and VMIDs that the user typed to sorted HA IDs, such as `vm:100`. Rejects templates. */
function resolveGuestSids(snapshot: HaSnapshot, typedGuests: string, cluster: string): string[] {
  const guests = findNamedGuests(snapshot, typedGuests, cluster)

  const template = guests.find((guest) => guest.template)
  if (template) throw new UserError('ha-template', { name: template.name, guest: template.vmid })

  return guests.map(sidOf).sort()
}

/** Builds a name such as `apart-100-101`. */
function buildDefaultName(kind: RuleKind, sids: readonly string[]): string {
  const vmids = sids.map(vmidOfSid)
  return [kind, ...vmids].join('-').slice(0, maxDefaultNameLength)
}

/**
 * Returns the change that creates or updates the rule.
 * @throws UserError if the name belongs to a rule of another kind, or if the rule already has exactly these guests
 */
function computeChanges(
  snapshot: HaSnapshot,
  { kind, rule, sids }: { kind: RuleKind; rule: string; sids: string[] },
): HaChange[] {
  const existingRule = snapshot.rules?.find((candidate) => candidate.rule === rule)
  const currentSettings = existingRule ? ruleSettings(existingRule) : null
  if (currentSettings && currentSettings.kind !== kind) throw new UserError('ha-name-taken', { rule })

  const newSettings = { kind, sids, nodes: [], strict: false }
  const changes = withoutUnchanged([{ what: 'rule', id: rule, was: currentSettings, to: newSettings }])
  if (changes.length === 0) throw new UserError('ha-nothing-to-change', { what: rule }).withAlreadyDone()

  return changes
}

/**
 * Throws a "try again" error if a newly started HA manager doesn't know enough nodes yet. Proxmox refuses to keep more
 * guests apart than the manager knows nodes, and the manager only discovers them during its first minute.
 */
function refuseIfManagerKnowsTooFewNodes({ manager, nodes }: HaSnapshot, guestCount: number): void {
  if (!manager) return

  const knownNodeCount = Object.keys(manager.nodes ?? {}).length
  const isStillLearningNodes = knownNodeCount < nodes.length
  if (isStillLearningNodes && knownNodeCount < guestCount) {
    throw ruleError('too-early', { count: guestCount, known: knownNodeCount, ...wordForNodes(nodes) })
  }
}

function addSharedText({ summary, act, aliases, ...strings }: RuleText, { args, errors }: typeof sharedText.en) {
  return { summary, act, aliases, args, strings, errors }
}

const sharedText = defineTexts({
  en: {
    args: { guests: 'Two or more guests managed by HA: 100 101', name: 'Name of the rule. Default: made of the VMIDs' },
    errors: {
      'too-early': {
        says: 'The HA manager knows only {known} nodes so far, too few to keep {count} guests on separate ones.',
        hint: 'ha status   # try again in a minute',
      },
    },
  },
  es: {
    args: {
      guests: 'Dos o más guests con HA: 100 101',
      name: 'Nombre de la regla. Por defecto: se forma con los VMID',
    },
    errors: {
      'too-early': {
        says: 'El gestor de HA solo conoce {known} nodos hasta ahora, muy pocos para mantener {count} guests en nodos distintos.',
        hint: 'ha status   # intenta otra vez en un minuto',
      },
    },
  },
})

const ruleError = createErrorFactory(sharedText.en.errors)
