/**
 * Writes planned changes to the high availability (HA) configuration, and checks whether they have been written. Each
 * change creates, updates or deletes one "section": a guest's HA settings, a rule or a group.
 *
 * Proxmox VE 9 converts groups to rules automatically, which can happen between planning a change and writing it. So we
 * first try a change that involves a group as planned. If that is rejected and the cluster now has rules, we write the
 * equivalent rule changes instead. That can take several requests, and after a crash only the missing ones are sent.
 */

import { UserError } from '../../../core/errors.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { ProxmoxWriterPort } from '../../../core/ports.ts'
import { PveError } from '../../../proxmox/errors/errors.ts'
import { readHa } from '../../guests/ha-state.ts'
import { formatRankedNodes } from '../affinity.ts'
import {
  areEqual,
  type GroupChange,
  groupSettings,
  type HaChange,
  type ResourceChange,
  type RuleChange,
  type RuleSettings,
  ruleSettings,
  toResourceSettings,
} from '../changes.ts'
import type { Drafts } from '../drafts.ts'
import { hasDrainMark } from '../drain/drain.ts'
import { findStoredName } from '../groups.ts'
import { involvesGroup, translateToRules } from '../migrated-changes.ts'
import { refuseLossOfMeaning } from '../rule-meaning.ts'

interface Job {
  payload: { changes: readonly HaChange[] }
  proxmox: ProxmoxWriterPort
  /** Quorum's store of groups without guests. If omitted, we only compare against what Proxmox has. */
  drafts?: Drafts
}

/** Returns whether the configuration already reflects the change, or its translation to rules. */
export async function isWritten(job: Job, change: HaChange): Promise<boolean> {
  const { settings, comment } = await readSection(job.proxmox, change)
  // `remaining` is `not-needed` in the usual case. Otherwise the change is written once no rule change is missing.
  const remaining = await readTranslation(job, change)
  // A change with `endsHolds` isn't complete until it has removed the mark that `node drain` left in the comment.
  const isMarkLeft = 'endsHolds' in change && hasDrainMark(comment)
  if (remaining === 'not-needed') return areEqual(settings, change.to) && !isMarkLeft
  return Array.isArray(remaining) && remaining.length === 0
}

/**
 * Returns whether all changes are written. Only the last change to each section is checked, as it overwrites the
 * others.
 */
export async function areAllWritten(job: Job, changes: readonly HaChange[]): Promise<boolean> {
  const lastChanges = new Map(changes.map((change) => [`${change.what}/${change.id}`, change]))
  const areWritten = await requestEach([...lastChanges.values()], (change) => isWritten(job, change))
  return areWritten.every(Boolean)
}

/**
 * Writes one change, falling back to its translation if the cluster has switched from groups to rules.
 * @throws UserError `ha-changed-meanwhile`, `ha-no-group`
 */
export async function writeChange(job: Required<Job>, change: HaChange): Promise<void> {
  const { proxmox, drafts } = job
  try {
    await writeSection(proxmox, change)
  } catch (error) {
    // Only fall back if we know that the first attempt had no effect.
    const isRefused = error instanceof UserError || (error instanceof PveError && !error.mayHaveTakenEffect)
    const remaining = isRefused ? await readTranslation(job, change) : 'not-needed'
    if (remaining === 'not-needed') throw error
    if (remaining instanceof UserError) throw remaining

    for (const part of remaining) {
      // A group without guests can't be a rule, so Quorum stores it itself.
      if (part.what === 'group' && part.to) await drafts.keep(proxmox.cluster, { name: part.id, ...part.to })
      else await writeSection(proxmox, part)
    }
  }
}

/**
 * Returns the rule changes that are still missing for this change, or an error if it no longer applies. Returns
 * `not-needed` if the change involves no group or the cluster still has groups.
 */
async function readTranslation(
  { payload, proxmox, drafts }: Job,
  change: HaChange,
): Promise<HaChange[] | UserError | 'not-needed'> {
  if (!involvesGroup(change) || (await proxmox.haAffinities()).groups) return 'not-needed'

  const [snapshot, storedDrafts = []] = await Promise.all([
    readHa(proxmox, proxmox.pace.signal('plan')),
    drafts?.list(proxmox.cluster),
  ])
  if (change.what === 'group') return translateToRules(snapshot, storedDrafts, change)

  // Treat the groups that this job saves as drafts, because the conversion drops a group that has no guests yet.
  const jobGroups = payload.changes.flatMap(({ what, id, to }) =>
    what === 'group' && to ? { name: findStoredName(snapshot, id), ...to } : [],
  )
  return translateToRules(snapshot, [...jobGroups, ...storedDrafts], change)
}

/**
 * Fetches a section's current settings (`null` if it doesn't exist), and the digest for detecting concurrent changes.
 */
async function readSection(
  proxmox: ProxmoxWriterPort,
  { what, id, was, to }: HaChange,
): Promise<{ settings: HaChange['to']; comment?: string | undefined; digest?: string | undefined }> {
  if (what === 'resource') {
    // Only a change planned on Proxmox VE 9 includes `failback`. Read the same fields, so that they can be compared.
    const isPlannedWithRules = (to ?? was)?.failback !== undefined
    const resource = (await proxmox.haResources()).find(({ sid }) => sid === id)
    return { settings: resource ? toResourceSettings(resource, isPlannedWithRules) : null, digest: resource?.digest }
  }

  if (what === 'rule') {
    const rule = (await proxmox.haRules()).find((candidate) => candidate.rule === id)
    return { settings: rule ? ruleSettings(rule) : null, comment: rule?.comment, digest: rule?.digest }
  }

  const group = (await proxmox.haAffinities()).groups?.find((candidate) => candidate.group === id)
  return { settings: group ? groupSettings(group) : null, comment: group?.comment, digest: group?.digest }
}

/**
 * Writes a change after checking that the section still has the settings that the plan was based on.
 * @throws UserError `ha-changed-meanwhile`, or any error of `refuseLossOfMeaning`
 */
async function writeSection(proxmox: ProxmoxWriterPort, change: HaChange): Promise<void> {
  const { settings, digest } = await readSection(proxmox, change)
  if (!areEqual(settings, change.was)) throw new UserError('ha-changed-meanwhile', { what: change.id })
  refuseLossOfMeaning([change])

  if (change.what === 'resource') return writeResource(proxmox, change, digest)
  if (change.what === 'rule') return writeRule(proxmox, change, digest)
  return writeGroup(proxmox, change, digest)
}

function writeResource(proxmox: ProxmoxWriterPort, change: ResourceChange, digest: string | undefined): Promise<void> {
  const { id, was: before, to: after } = change
  if (!after) return proxmox.deleteHaResource(id)

  const { state, maxRestart, maxRelocate, failback, group, comment } = after
  const params = { state, max_restart: maxRestart, max_relocate: maxRelocate, failback, group, comment }
  if (!before) return proxmox.createHaResource({ sid: id, ...params })

  const optionalKeys = ['group', 'comment'] as const
  const deletedKeys = optionalKeys.filter((key) => before[key] !== undefined && after[key] === undefined)
  // Don't resend an unchanged group. A resource may refer to a deleted group, but Proxmox rejects an update naming it.
  if (group === before.group) params.group = undefined
  return proxmox.updateHaResource(id, { ...params, delete: deletedKeys.join(',') || undefined, digest })
}

function writeRule(proxmox: ProxmoxWriterPort, change: RuleChange, digest: string | undefined): Promise<void> {
  const { id, was: before, to: after } = change
  if (!after) return proxmox.deleteHaRule(id)

  const params = toRuleParams(after)
  if (!before) return proxmox.createHaRule({ rule: id, ...params })
  return proxmox.updateHaRule(id, { ...params, ...toCommentParams(change.endsHolds?.comment), digest })
}

function toRuleParams({ kind, sids, nodes, strict, avoidsNodes }: RuleSettings) {
  const resources = sids.join(',')
  if (kind !== 'prefer') {
    return { type: 'resource-affinity', affinity: kind === 'apart' ? 'negative' : 'positive', resources }
  }

  // Never send `affinity: 'positive'`, because versions that can't avoid nodes reject that key in a node affinity rule.
  const affinity = avoidsNodes ? 'negative' : undefined
  return { type: 'node-affinity', nodes: formatRankedNodes(nodes), strict, affinity, resources }
}

/**
 * Builds the parameters that set a comment. An empty string deletes the comment, and `undefined` leaves it unchanged.
 */
export const toCommentParams = (comment: string | undefined): { delete: string } | { comment: string | undefined } =>
  comment === '' ? { delete: 'comment' } : { comment }

function writeGroup(proxmox: ProxmoxWriterPort, change: GroupChange, digest: string | undefined): Promise<void> {
  const { id, was: before, to: after } = change
  if (!after) return proxmox.deleteHaGroup(id)

  const params = { nodes: formatRankedNodes(after.nodes), restricted: after.strict, nofailback: after.nofailback }
  if (!before) return proxmox.createHaGroup({ group: id, ...params })
  return proxmox.updateHaGroup(id, { ...params, ...toCommentParams(change.endsHolds?.comment), digest })
}
