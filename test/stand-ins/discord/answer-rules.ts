/**
 * Validates a bot's responses to interactions (commands, clicks, autocomplete requests and submitted modals) for the
 * fake Discord server. Each function returns the violations of Discord's rules as messages, or an empty array.
 */
import { type Fields, fields, list, string } from '../slack/fields.ts'
import { Component, flat } from './components.ts'

/** Discord's interaction types (see "Receiving and Responding" in its docs). */
export const Interaction = { command: 2, component: 3, autocomplete: 4, modal: 5 } as const
export const Response = { message: 4, deferred: 5, deferredUpdate: 6, update: 7, choices: 8, modal: 9 } as const

/** The response types that each type of interaction allows. */
const ALLOWED_RESPONSES: Record<number, readonly number[]> = {
  [Interaction.command]: [Response.message, Response.deferred, Response.modal],
  [Interaction.component]: [
    Response.message,
    Response.deferred,
    Response.deferredUpdate,
    Response.update,
    Response.modal,
  ],
  [Interaction.autocomplete]: [Response.choices],
  [Interaction.modal]: [Response.message, Response.deferred, Response.deferredUpdate, Response.update],
}

/** Checks that this type of response is allowed for the interaction. An update also needs a message to update. */
export function fitProblems(interactionType: number, responseType: number, hasMessage: boolean): string[] {
  const fits = ALLOWED_RESPONSES[interactionType]?.includes(responseType) === true
  // A modal may get a deferred update even if it has no message (see discord.js pull request 8455).
  if (fits && (hasMessage || responseType !== Response.update)) return []
  return [`a response of type ${responseType} does not fit an interaction of type ${interactionType}`]
}

/** Checks autocomplete choices: at most 25, each with a name and a value of 1 to 100 characters. */
export function choiceProblems(data: unknown): string[] {
  const choices = list(fields(data).choices).map(fields)
  const problems = choices.length > 25 ? [`${choices.length} choices, at most 25`] : []
  for (const { name, value } of choices) {
    if (string(name).length < 1 || string(name).length > 100)
      problems.push(`choice name "${name}": 1 to 100 characters`)
    if (String(value).length < 1 || String(value).length > 100)
      problems.push(`choice value "${value}": 1 to 100 characters`)
  }
  return problems
}

function fieldProblems(field: Fields): string[] {
  const name = string(field.custom_id)
  const problems: string[] = []
  const value = string(field.value)
  if (field.type === Component.textInput) {
    if (value.length > Number(field.max_length ?? 4000)) problems.push(`${name}: the value is longer than max_length`)
    if (value !== '' && value.length < Number(field.min_length ?? 0))
      problems.push(`${name}: the value is shorter than min_length`)
  }
  const options = list(field.options).map(fields)
  const values = options.map((option) => option.value)
  if (new Set(values).size < values.length) problems.push(`${name}: two options have one value`)
  if (options.filter((option) => option.default === true).length > Number(field.max_values ?? 1))
    problems.push(`${name}: more defaults than max_values`)
  return problems
}

/** Checks the rules for modals that Discord's OpenAPI specification doesn't express. */
export function modalProblems(data: unknown): string[] {
  const topLevel = list(fields(data).components).map(fields)
  const all = flat(topLevel)
  const problems = topLevel.length > 5 ? [`${topLevel.length} components, at most 5 in a modal`] : []
  const ids = all.flatMap(({ custom_id }) => custom_id ?? [])
  if (new Set(ids).size < ids.length) problems.push('two fields have one custom_id')
  const labelled = topLevel.filter(({ type }) => type === Component.label).map(({ component }) => fields(component))
  if (labelled.some(({ label }) => label)) problems.push('a text input inside a label has no label of its own')
  return [...problems, ...all.flatMap(fieldProblems)]
}
