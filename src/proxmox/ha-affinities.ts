/**
 * Reads where HA may run its guests: from its groups while the cluster has those, and otherwise from its rules.
 *
 * The version does not tell which. After an upgrade, groups remain until all nodes are online and run Proxmox VE 9.
 * Until then version 9 lists the group `prod` as the rule `ha-group-prod`, but lets only the group be changed. Once
 * they are migrated it refuses to list groups. That refusal is remembered, so that a read usually costs one request.
 */
import type { haReads } from './calls/ha.ts'
import { PveError } from './errors/errors.ts'
import type { CallOptions } from './http/call-options.ts'
import type { HaAffinities, HaGroup, HaRule } from './replies/ha-config.ts'

/** A node with version 8 can create a group again. */
const validForMs = 10 * 60_000

/** The rule that the upgrade to Proxmox VE 9 makes of a group. */
export const ruleOfGroup = (group: string): string => `ha-group-${group}`

const listGroupRules = (rules: readonly HaRule[]): string[] =>
  rules.map(({ rule }) => rule).filter((rule) => rule.startsWith(ruleOfGroup('')))

export function createAffinityReader(
  { haGroups, haRules }: ReturnType<typeof haReads>,
  now: () => number,
): (options?: CallOptions) => Promise<HaAffinities> {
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

  /** In doubt if a node with version 8 answers, or if a new rule may stand for a group. */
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

const isUnknownCall = (error: unknown): boolean => error instanceof PveError && error.status === 501
