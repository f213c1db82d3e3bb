/**
 * Tells users how a new plan differs from the one that they agreed to. They are asked again only if there is something
 * to tell.
 *
 * These differences count:
 * - Always: a new warning, another title, or a higher risk.
 * - If the plan's hash differs (see agreed-plan.ts): the card's fields, and the job's payload.
 * - For the plans of `dependsOnHiddenFacts`, also the facts that the card doesn't show, such as the guest's settings.
 *
 * So a snapshot that changes only the digest of a guest's configuration doesn't repeat the question of a rollback.
 */
import { approvalClasses, type ChangePlan, listWarningTexts } from '../core/command.ts'
import { defineTexts, interpolate } from '../core/language.ts'
import type { Order, OrderedJob, ShownPlan } from '../core/order.ts'
import { splitTimestamps } from '../core/time.ts'
import { hashFacts, hashWork, listChangedParts, planHash } from './agreed-plan.ts'
import type { DispatchServices } from './events.ts'

const texts = defineTexts({
  en: {
    title: 'Before: {title}',
    field: '{name}: was {before}, now {after}',
    added: '{name}: now also {after}',
    removed: '{name}: no longer {before}',
    newWarning: 'New warning: {warning}',
    risk: 'The change is riskier than it was.',
    parts: 'Changed: {parts}.',
    more: 'And {count} more changes.',
    unknown: 'The cluster has changed.',
    partNames: { parent: 'snapshots', digest: 'configuration', ha: 'HA', state: 'state', status: 'status' },
  },
  es: {
    title: 'Antes: {title}',
    field: '{name}: antes {before}, ahora {after}',
    added: '{name}: ahora también {after}',
    removed: '{name}: ya no {before}',
    newWarning: 'Advertencia nueva: {warning}',
    risk: 'El cambio es más riesgoso que antes.',
    parts: 'Cambió: {parts}.',
    more: 'Y {count} cambios más.',
    unknown: 'El clúster cambió.',
    partNames: { parent: 'snapshots', digest: 'configuración', ha: 'HA', state: 'estado', status: 'estado' },
  },
})

/** What is stored of an agreement, in a pending order, a job or an offer. */
export interface AgreedPlan {
  /** The plan's hash. It is all that we can compare if `shown` is missing. */
  plan?: string | undefined
  shown?: ShownPlan | undefined
}

/** Records what a card shows of a plan, for `listPlanChanges`. */
export function toShownPlan(order: Order, plan: ChangePlan, services: DispatchServices): ShownPlan {
  return {
    atMs: services.now(),
    language: order.language,
    hash: planHash(order, plan, services),
    title: plan.title,
    fields: plan.fields.map(({ name, value }) => ({ name, value })),
    warnings: listWarningTexts(plan),
    classes: approvalClasses(services.catalogue.commandAt(order.path), plan),
    dangers: plan.kind === 'job' ? plan.dangers : undefined,
    work: hashWork(order, plan, services),
    facts: hashFacts(plan, services),
  }
}

/** Returns one line for each difference that users must decide about. If there is none, their agreement still holds. */
export function listPlanChanges(
  agreed: AgreedPlan,
  plan: ChangePlan,
  order: Order | OrderedJob,
  services: DispatchServices,
): string[] {
  const localized = texts[order.language]
  const before = agreed.shown
  const hasSameHash = planHash(order, plan, services) === (before?.hash ?? agreed.plan)
  // An offer may have been shown in another language than the channel's, and then its texts can't be compared.
  if (before?.language !== order.language) return hasSameHash ? [] : [localized.unknown]

  const after = toShownPlan(order, plan, services)
  const changes: string[] = []
  if (withoutReadings(before.title) !== withoutReadings(after.title))
    changes.push(interpolate(localized.title, { title: before.title }))

  const knownWarnings = new Set(before.warnings.map(withoutReadings))
  const newWarnings = after.warnings.filter((warning) => !knownWarnings.has(withoutReadings(warning)))
  changes.push(...newWarnings.map((warning) => interpolate(localized.newWarning, { warning: shorten(warning) })))
  // Fields also show readings that change all the time, such as running tasks. Alone, they are no reason to ask.
  if (hasSameHash && changes.length === 0) return []

  const changedWork = listChangedParts(before.work, after.work)
  const changedFacts = dependsOnHiddenFacts(order, plan, after) ? listChangedParts(before.facts, after.facts) : []
  const acceptedRisks = new Set(listRisks(before))
  const isRiskier = listRisks(after).some((risk) => !acceptedRisks.has(risk))
  // A scheduled job's fields describe the day on which it was ordered, so its essential state decides in their place.
  const hasSameSubstance = changes.length + changedWork.length + changedFacts.length === 0 && !isRiskier
  if (hasSameSubstance && isScheduledWithEssentials(order, plan)) return []

  changes.push(...listFieldChanges(before, after))
  // The parts of a payload have internal names, so list them only if the card has no better explanation.
  const changedParts = changes.length === 0 ? [...changedFacts, ...changedWork] : changedFacts
  const partNames: Record<string, string> = localized.partNames
  const parts = new Set(changedParts.map((part) => partNames[part] ?? part))
  if (parts.size > 0 && !hasSameHash) changes.push(interpolate(localized.parts, { parts: [...parts].join(', ') }))
  if (isRiskier && changes.length === 0) changes.push(localized.risk)
  return changes
}

const listRisks = ({ classes, dangers = [] }: ShownPlan): string[] => [...classes, ...dangers]

/** Returns whether a change in the facts behind a plan matters even if its card and its job stay the same. */
function dependsOnHiddenFacts(order: Order | OrderedJob, plan: ChangePlan, { classes }: ShownPlan): boolean {
  // An action has no payload, so only its `state` says what it acts on.
  if (plan.kind === 'action') return true
  // The plan destroys something, is a drill or changes access rights.
  if (classes.some((approvalClass) => approvalClass !== 'endangers')) return true

  // Nobody watches a scheduled job, and its guest may have been given another use since.
  return isScheduledWithEssentials(order, plan)
}

function isScheduledWithEssentials(order: Order | OrderedJob, plan: ChangePlan): boolean {
  const isScheduledJob = 'id' in order && order.dueAtMs !== undefined
  return isScheduledJob && plan.kind === 'job' && plan.essentialState !== undefined
}

function listFieldChanges(before: ShownPlan, after: ShownPlan): string[] {
  const localized = texts[after.language]
  const [oldValues, newValues] = [indexValues(before), indexValues(after)]
  const names = new Set([...oldValues.keys(), ...newValues.keys()])

  return [...names].flatMap((name) => {
    const [oldValue = '', newValue = ''] = [oldValues.get(name), newValues.get(name)]
    const values = { name, before: describeOnlyIn(oldValue, newValue), after: describeOnlyIn(newValue, oldValue) }
    if (values.before === '' && values.after === '') return []
    if (values.after === '') return interpolate(localized.removed, values)
    if (oldValue === '') return interpolate(localized.field, { ...values, before: '-' })
    return interpolate(values.before === '' ? localized.added : localized.field, values)
  })
}

/** Returns the fields' values by name. Fields that share a name become the lines of one value. */
function indexValues({ fields }: ShownPlan): Map<string, string> {
  const values = new Map<string, string>()
  for (const { name, value } of fields) values.set(name, values.has(name) ? `${values.get(name)}\n${value}` : value)
  return values
}

/** Returns the lines of `value` that `other` lacks, so that a long list shows only what was added or removed. */
function describeOnlyIn(value: string, other: string): string {
  const otherLines = new Set(other.split('\n').map(withoutAges))
  const ownLines = value.split('\n').filter((line) => !otherLines.has(withoutAges(line)))
  return shorten(ownLines.join('; '))
}

/** Matches the result of `formatDuration`, such as `2 min 4 s`. */
const durationPattern = /\b\d+ (?:d|h|min|s)\b(?: \d+ (?:h|min|s)\b)?/g
/** Matches a size or a percentage, such as `1.5 GiB` or `80 %`. */
const amountPattern = /\b\d[\d.]{0,20} ?(?:[KMGTP]?i?B\b|%)/g

/** Removes the durations from a text, because the age of a snapshot grows while users read the question. */
const withoutAges = (text: string): string => text.replace(durationPattern, '')

/** Removes all measured values from a text. A warning about free memory isn't new because the amount has changed. */
function withoutReadings(text: string): string {
  const words = splitTimestamps(text).filter((part) => typeof part === 'string')
  return withoutAges(words.join('')).replace(amountPattern, '')
}

const maxValueLength = 160
const maxListedChanges = 6

/** Shortens a text to one line. The card's fields have all of it. */
function shorten(text: string): string {
  const line = text.replaceAll('\n', '; ')
  return line.length > maxValueLength ? `${line.slice(0, maxValueLength - 1)}…` : line
}

/** Formats the result of `listPlanChanges` for a card. */
export function formatPlanChanges(changes: readonly string[], { language }: Order): string {
  const lines = changes.slice(0, maxListedChanges)
  const count = changes.length - lines.length
  if (count > 0) lines.push(interpolate(texts[language].more, { count }))
  return lines.map((line) => `• ${line}`).join('\n')
}
