import { Refused } from '../../core/errors.ts'
import type { HaRule, RankedNode } from '../../proxmox/port.ts'
import { type HaChange, ruleSettings } from './changes.ts'

type Rule = Omit<HaRule, 'disabled' | 'errors'>

/** The changes that remove a guest from rules. A rule with too few guests left is deleted, because Proxmox would refuse it. */
export function leaveRules(rules: readonly Rule[], sid: string, which: (rule: Rule) => boolean): HaChange[] {
  return rules
    .filter((rule) => rule.resources.includes(sid) && which(rule))
    .map((rule): HaChange => {
      const was = ruleSettings(rule)
      const sids = was.sids.filter((one) => one !== sid)
      const least = was.kind === 'prefer' ? 1 : 2
      return { what: 'rule', id: rule.rule, was, to: sids.length < least ? null : { ...was, sids } }
    })
}

/**
 * The changes to rules that add a guest to the node affinity `name` and remove it from its present one. Before PVE 9 there
 * are none, because the guest itself names its group.
 * @param drafts node affinities without guests, which Proxmox cannot store: they are created with the first guest
 * @param name undefined: the guest gets no node affinity
 * @throws Refused `ha-no-rule` if there is no such rule, draft or group
 */
export function joinNodeAffinity(
  { rules, groups = [] }: { rules?: readonly Rule[]; groups?: readonly { group: string }[] },
  drafts: readonly { name: string; nodes: RankedNode[]; strict: boolean }[],
  sid: string,
  name: string | undefined,
): HaChange[] {
  if (!rules) {
    if (name !== undefined && groups.every(({ group }) => group !== name))
      throw new Refused('ha-no-rule', { rule: name })
    return []
  }
  const left = leaveRules(rules, sid, ({ type, rule }) => type === 'node-affinity' && rule !== name)
  if (name === undefined) return left
  const found = rules.find(({ rule, type }) => rule === name && type === 'node-affinity')
  if (found) {
    const was = ruleSettings(found)
    return [...left, { what: 'rule', id: name, was, to: { ...was, sids: [...new Set([...was.sids, sid])].sort() } }]
  }
  const draft = drafts.find((one) => one.name === name)
  if (!draft) throw new Refused('ha-no-rule', { rule: name })
  const { nodes, strict } = draft
  return [...left, { what: 'rule', id: name, was: null, to: { kind: 'prefer', sids: [sid], nodes, strict } }]
}
