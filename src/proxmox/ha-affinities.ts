/**
 * Reads which nodes HA may run each guest on. This is defined by HA groups up to Proxmox VE 8, and by HA rules once the
 * groups have been migrated.
 *
 * The version alone doesn't tell us which applies, because the groups remain after an upgrade until all nodes are
 * online and running version 9. Until then, version 9 lists the group `prod` as the rule `ha-group-prod`, but only
 * allows the group to be changed. After the migration, it rejects requests for the groups. We cache that outcome, so
 * that a read usually takes just one request.
 */
import type { haReads } from './calls/ha.ts'
import { PveError } from './errors/errors.ts'
import type { CallOptions } from './http/call-options.ts'
import type { HaAffinities, HaGroup, HaRule } from './replies/ha-config.ts'

/** How long we assume that the groups stay migrated. A node on version 8 could create a new group. */
const validForMs = 10 * 60_000

/** Returns the name of the rule that a group becomes in the upgrade to Proxmox VE 9. */
export const ruleOfGroup = (group: string): string => `ha-group-${group}`

const listGroupRules = (rules: readonly HaRule[]): string[] =>
  rules.map(({ rule }) => rule).filter((rule) => rule.startsWith(ruleOfGroup('')))

/** Creates a function that returns the cluster's HA groups if it still uses them, and its HA rules otherwise. */
export function createAffinityReader(
  { haGroups, haRules }: ReturnType<typeof haReads>,
  now: () => number,
): (options?: CallOptions) => Promise<HaAffinities> {
  /** When we last found the groups migrated, and which `ha-group-*` rules existed at that time. */
  let migration: { seenAtMs: number; groupRules: string[] } | undefined

  async function readGroups(options?: CallOptions): Promise<HaGroup[] | 'migrated'> {
    try {
      return await haGroups(options)
    } catch (error) {
      const isMigrated = error instanceof PveError && error.text.includes('have been migrated to rules')
      if (isMigrated || isUnknownCall(error)) return 'migrated'
      throw error
    }
  }

  /**
   * Reads the rules. Returns `in-doubt` if groups may be back: a version 8 node responded, or there is a new rule that
   * is named like a group's.
   */
  async function readRules(knownGroupRules: string[], options?: CallOptions): Promise<HaRule[] | 'in-doubt'> {
    try {
      const rules = await haRules(options)
      return listGroupRules(rules).every((rule) => knownGroupRules.includes(rule)) ? rules : 'in-doubt'
    } catch (error) {
      if (isUnknownCall(error)) return 'in-doubt'
      throw error
    }
  }

  return async (options) => {
    if (migration && now() - migration.seenAtMs < validForMs) {
      const rules = await readRules(migration.groupRules, options)
      if (rules !== 'in-doubt') return { rules }
      migration = undefined
    }

    const groups = await readGroups(options)
    if (groups !== 'migrated') return { groups }

    const rules = await haRules(options)
    migration = { seenAtMs: now(), groupRules: listGroupRules(rules) }
    return { rules }
  }
}

/** Returns whether the node's version lacks the API path, as version 8 does for the rules. */
const isUnknownCall = (error: unknown): boolean => error instanceof PveError && error.status === 501
