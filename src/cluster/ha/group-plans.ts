// Plans for the `ha group` commands. Proxmox VE 9 has rules in place of groups and cannot store a rule without guests, so
// Quorum stores such a group itself, as a draft.
import { act, type CommandWords, type Plan, type PlanContext, run } from '../../core/command.ts'
import { Refused } from '../../core/errors.ts'
import { findAnyNode } from '../../core/guests/find.ts'
import { fill } from '../../core/language.ts'
import type { Words } from '../../core/ports.ts'
import type { JobRequest } from '../../core/worker.ts'
import type { RankedNode } from '../../proxmox/port.ts'
import { guestsNamed, type HaSite, readHa, refuseWithoutQuorum, sidOf } from '../guests/ha-state.ts'
import { nodesText, parseNodes, ranked } from './affinity.ts'
import { type HaChange, withoutUnchanged } from './changes.ts'
import { listClicks } from './clicks.ts'
import { planChanges, refuseConflicts } from './config-plan.ts'
import { describeChanges, shellCommand } from './describe-changes.ts'
import type { Draft } from './drafts.ts'
import {
  changeResource,
  draftsAfter,
  failbackAfterJoining,
  type Group,
  listGroups,
  requireResource,
  saveAsNativeGroup,
  saveAsRule,
  toDraft,
} from './groups.ts'

type Context = Omit<PlanContext<unknown, CommandWords>, 'say'>

/** The worker `ha-config`. It is passed in because files in src/ may not import workers. */
interface ConfigWorker {
  job(payload: { changes: HaChange[]; savedDrafts?: Required<Draft>[]; deletedDrafts?: string[] }): JobRequest
}

/** What the commands for HA groups plan with. */
export interface GroupFacts extends Context {
  site: HaSite
  groups: Group[]
  words: Words
}

export async function readGroupFacts(context: Context): Promise<GroupFacts> {
  const { proxmox, signal, services, cluster, asker } = context
  const [site, drafts] = await Promise.all([readHa(proxmox, signal), services.drafts.list(cluster)])
  return { ...context, site, groups: listGroups(site, drafts), words: services.words[asker.language] }
}

/** The arguments as they were typed. A setting that is not given stays as it is. */
interface GroupArguments {
  nodes?: string | undefined
  guests?: string | undefined
  restricted?: boolean | undefined
  nofailback?: boolean | undefined
}

/** Plans to save `before` with the typed settings. @throws Refused if Proxmox would refuse or ignore the result */
export function planSavingGroup(worker: ConfigWorker, facts: GroupFacts, before: Group, args: GroupArguments): Plan {
  const { site, groups, cluster, words } = facts
  refuseWithoutQuorum(site, cluster)

  const added = guestsNamed(site, args.guests ?? '', cluster).map(sidOf)
  const group: Group = {
    name: before.name,
    nodes: args.nodes === undefined ? before.nodes : resolveNodes(facts, args.nodes),
    strict: args.restricted ?? before.strict,
    nofailback: args.nofailback ?? before.nofailback,
    sids: [...new Set([...before.sids, ...added])].sort(),
  }
  if (site.rules && group.sids.length === 0) return planSavingDraft(facts, group)

  const changes = withoutUnchanged(site.rules ? computeRuleChanges(facts, group, args) : saveAsNativeGroup(site, group))
  const isUnchanged = changes.length === 0 && group.nofailback === before.nofailback
  if (isUnchanged) throw new Refused('ha-nothing-to-change', { what: group.name })
  refuseConflicts(site, changes, group.name)

  const otherDrafts = draftsAfter(groups, changes).filter(({ name }) => name !== group.name)
  const savedDrafts = site.rules ? [...otherDrafts, toDraft(group)] : []

  return run(worker.job({ changes, savedDrafts }), {
    title: fill(words.ha.groups.save, { group: group.name }),
    running: fill(words.ha.groups.saving, { group: group.name }),
    ...planChanges(site, changes, words, listWarnings(facts, group)),
  })
}

function resolveNodes({ site, cluster }: GroupFacts, given: string): RankedNode[] {
  const nodes = parseNodes(given.toLowerCase())
  if (!nodes) throw new Refused('ha-bad-group-nodes', { given, arg: 'nodes' })

  return ranked(nodes.map(({ node, priority }) => ({ node: findAnyNode(site.nodes, node, cluster).name, priority })))
}

/** Failback is disabled before the rule changes and enabled after it, so that HA moves no guest by a half-made setting. */
function computeRuleChanges({ site, groups }: GroupFacts, group: Group, { nofailback }: GroupArguments): HaChange[] {
  const changes = saveAsRule(site, group)

  for (const sid of group.sids) {
    const resource = requireResource(site, sid)
    const failback = nofailback === undefined ? failbackAfterJoining(resource, groups, group) : !nofailback

    const change = changeResource(site, sid, { failback })
    if (failback) changes.push(change)
    else changes.unshift(change)
  }

  return changes
}

function listWarnings({ words }: GroupFacts, { nodes, strict, nofailback, sids }: Group): string[] {
  const warnings: string[] = []
  if (sids.length > 0 && !nofailback) warnings.push(words.ha.groups.moves)
  if (strict && nodes.length === 1) warnings.push(fill(words.ha.groups.oneNode, { node: nodes[0]?.node }))
  return warnings
}

function planSavingDraft(facts: GroupFacts, group: Group): Plan {
  const { site, services, cluster, words } = facts
  const texts = words.ha.groups

  const { name, ...settings } = toDraft(group)
  const values = { group: name, nodes: nodesText(group.nodes, ' ') }
  const shows = describeChanges([{ what: 'group', id: name, was: null, to: settings }], words)
  const warnings = listWarnings(facts, group)
  const exampleChanges = saveAsRule(site, { ...group, sids: ['vm:ID'] })

  return act({
    title: fill(texts.save, values),
    shows,
    warnings: [fill(texts.isDraft, values), ...warnings],
    explain: { shell: exampleChanges.map(shellCommand), clicks: listClicks(exampleChanges, words) },
    async act() {
      await services.drafts.keep(cluster, toDraft(group))

      const fields = [...shows, ...warnings.map((value) => ({ name: words.say.warning, value }))]
      return { state: 'ok', title: fill(texts.saved, values), text: fill(texts.isDraft, values), fields }
    },
  })
}

/** Plans to delete a group. If it has guests, people must confirm; the guests stay in HA. */
export function planDeletingGroup(worker: ConfigWorker, facts: GroupFacts, group: Group): Plan {
  const { site, cluster, words } = facts
  if (site.rules && group.sids.length === 0) return planDeletingDraft(facts, group)

  refuseWithoutQuorum(site, cluster)
  const changes = site.rules ? deleteRule(facts, group) : deleteNativeGroup(facts, group)

  const texts = words.ha.groups
  const plan = {
    title: fill(texts.delete, { group: group.name }),
    running: fill(texts.deleting, { group: group.name }),
    ...planChanges(site, changes, words, []),
  }
  if (group.sids.length > 0) {
    plan.risk = 'endangers'
    plan.warnings = [fill(texts.inUse, { guests: nameGuests(site, group.sids) })]
  }

  return run(worker.job({ changes, deletedDrafts: [group.name] }), plan)
}

function deleteRule({ site, groups }: GroupFacts, { name, nodes, strict, sids }: Group): HaChange[] {
  const members = site.managed.filter(({ sid }) => sids.includes(sid))
  const failbackChanges = members.map((member) =>
    changeResource(site, member.sid, { failback: failbackAfterJoining(member, groups, undefined) }),
  )

  return [
    { what: 'rule', id: name, was: { kind: 'prefer', sids, nodes, strict }, to: null },
    ...withoutUnchanged(failbackChanges),
  ]
}

/** Proxmox deletes a group only after all guests have left it. */
function deleteNativeGroup({ site }: GroupFacts, { name, sids, ...settings }: Group): HaChange[] {
  const departures = sids.map((sid) => changeResource(site, sid, { group: undefined }))
  return [...departures, { what: 'group', id: name, was: settings, to: null }]
}

function planDeletingDraft({ services, cluster, words }: GroupFacts, { name }: Group): Plan {
  return act({
    title: fill(words.ha.groups.delete, { group: name }),
    shows: [],
    explain: { shell: [], clicks: [] },
    async act() {
      await services.drafts.forget(cluster, name)
      return { state: 'ok', title: fill(words.ha.groups.deleted, { group: name }) }
    },
  })
}

/** Lists guests like this: `web (vm:100), db (vm:101)`. */
export function nameGuests({ guests }: HaSite, sids: readonly string[]): string {
  const names = new Map(guests.map((guest) => [sidOf(guest), guest.name]))
  return sids.map((sid) => (names.has(sid) ? `${names.get(sid)} (${sid})` : sid)).join(', ')
}
