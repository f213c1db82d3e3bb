/**
 * Computes how high availability (HA) affinity rules change when guests join or leave them.
 *
 * In Proxmox VE 9, a rule lists its guests and can't be empty. Moving a guest from one node affinity to another
 * therefore edits both rules, and may delete the old one or create the new one.
 */
import { UserError } from '../../core/errors.ts'
import type { HaRule } from '../../proxmox/port.ts'
import { type HaChange, type RuleSettings, ruleSettings } from './changes.ts'
import type { GroupDraft } from './drafts.ts'
import { refuseUnknownKeys } from './rule-meaning.ts'

type Rule = Omit<HaRule, 'disabled' | 'errors'>

/**
 * Returns the changes that remove the guests from the rules that `shouldLeave` selects (by default, all). A rule that
 * would have too few guests left is deleted, because Proxmox would reject it.
 * @throws UserError `ha-unknown-keys`
 */
export function leaveRules(
  rules: readonly Rule[],
  sids: readonly string[],
  shouldLeave: (rule: Rule) => boolean = () => true,
): HaChange[] {
  const rulesToLeave = rules.filter((rule) => sids.some((sid) => rule.resources.includes(sid)) && shouldLeave(rule))

  return rulesToLeave.map((rule): HaChange => {
    refuseUnknownKeys(rule.rule, rule.unknownKeys)

    const settings = ruleSettings(rule)
    const remainingSids = settings.sids.filter((member) => !sids.includes(member))
    const minGuestCount = settings.kind === 'prefer' ? 1 : 2

    const newSettings = remainingSids.length < minGuestCount ? null : { ...settings, sids: remainingSids }
    return { what: 'rule', id: rule.rule, was: settings, to: newSettings }
  })
}

/**
 * Returns the rule changes that move the guests from their current node affinity to the one called `name`. Before
 * Proxmox VE 9 there are none, because each guest specifies its own group.
 * @param drafts the empty node affinities that Quorum stores because Proxmox can't. The first guest turns one into a
 *   rule.
 * @param name if `undefined`, the guests only leave their current node affinity
 * @throws UserError `ha-no-rule` if there is no such rule or draft, `ha-no-group` if there is no such group
 */
export function joinNodeAffinity(
  { rules, groups = [] }: { rules?: readonly Rule[]; groups?: readonly { group: string }[] },
  drafts: readonly GroupDraft[],
  sids: readonly string[],
  name: string | undefined,
): HaChange[] {
  if (!rules) {
    const isUnknownGroup = name !== undefined && groups.every(({ group }) => group !== name)
    if (isUnknownGroup) throw new UserError('ha-no-group', { group: name })
    return []
  }

  const departures = leaveRules(rules, sids, ({ type, rule }) => type === 'node-affinity' && rule !== name)
  if (name === undefined) return departures

  const existingRule = rules.find(({ rule, type }) => rule === name && type === 'node-affinity')
  if (existingRule) {
    const settings = ruleSettings(existingRule)
    const members = [...new Set([...settings.sids, ...sids])].sort()
    return [...departures, { what: 'rule', id: name, was: settings, to: { ...settings, sids: members } }]
  }

  const draft = drafts.find((candidate) => candidate.name === name)
  if (!draft) throw new UserError('ha-no-rule', { rule: name })

  const settings: RuleSettings = { kind: 'prefer', sids: sids.toSorted(), nodes: draft.nodes, strict: draft.strict }
  if (draft.avoidsNodes) settings.avoidsNodes = true
  return [...departures, { what: 'rule', id: name, was: null, to: settings }]
}
