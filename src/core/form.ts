import type { z } from 'zod'
import { type ArgFacts, describeArg } from './args.ts'
import type { Command } from './command.ts'
import { type Choice, choices } from './complete.ts'
import { Refused } from './errors.ts'
import type { DispatchServices } from './events.ts'
import { fill, type Language } from './language.ts'
import type { FormField, Message } from './message.ts'
import type { Order } from './order.ts'
import { askOnCard, waitingFor } from './order-card.ts'
import { argumentFaults } from './parse.ts'
import type { ProxmoxPort } from './ports.ts'
import { errorOf } from './refusal.ts'
import { limitToPools, requesterRights } from './rights.ts'

/** Asks for the missing arguments with a form on the card, filled with what was typed and the defaults. */
export async function askForArguments(order: Order, missing: string[], services: DispatchServices): Promise<void> {
  const text = fill(services.words[order.language].say.formText, { command: order.path, missing: missing.join(', ') })
  const command = services.catalogue.commandAt(order.path)
  // What is missing was not asked for yet, so it is no fault.
  const faults = argumentFaults(order, command).filter(({ code }) => code !== 'missing-argument')
  await askOnCard(waitingFor('form', order, services), await formCard(order, services, { text, faults }), services)
}

/** The card with the form of an order's command; each fault is shown at its field. */
export async function formCard(
  order: Order,
  services: DispatchServices,
  { text, faults }: { text?: string; faults: readonly Refused[] },
): Promise<Message> {
  const { path, cluster, language, values } = order
  const command = services.catalogue.commandAt(path)
  const words = services.words[language]
  const { pools } = await requesterRights(order, services)
  const proxmox = command.cluster === false ? undefined : limitToPools(services.clusters.get(cluster), pools)
  const [first, ...others] = faults
  const fault = first && new Refused(first.code, first.values, { others })
  return {
    title: `/pve ${path}`,
    state: 'waiting',
    ...(text === undefined ? {} : { text }),
    form: { id: order.card, fields: await form(command, values, language, proxmox) },
    ...(fault ? { error: errorOf(words, command.text[language].refusals, fault, { command: path }) } : {}),
    actions: [
      { id: 'form.submit', label: words.actions['form.submit'], style: 'primary' },
      { id: 'form.cancel', label: words.actions['form.cancel'] },
    ],
  }
}

/** In Slack's selection lists. */
const longestOption = 75

/** The fields for a command's arguments: required ones first, live lists where the cluster answers, defaults filled in. */
export async function form(
  command: Command,
  given: Record<string, string>,
  language: Language,
  proxmox: ProxmoxPort | undefined,
): Promise<FormField[]> {
  const labels = command.text[language].args as Record<string, string>
  const dependent = command.dependentArguments?.(given)
  const shown = Object.entries(command.args.shape).filter(([name]) => !dependent?.hidden.includes(name))
  const fields = await Promise.all(
    shown.map(async ([name, schema]): Promise<FormField> => {
      const facts = describeArg(schema as z.ZodType)
      const live = await selection(facts, proxmox)
      const options = live?.map(({ value, label }) => ({ value, label }))
      const written = given[name] ?? facts.default
      const value = live?.find(({ typed }) => typed !== undefined && typed === written)?.value ?? written
      // What was typed stays selected, also if the cluster lists it under another name or not at all.
      const isUnlisted =
        value !== undefined && facts.options === undefined && !options?.some((one) => one.value === value)
      if (isUnlisted && value.length <= longestOption) options?.unshift({ value, label: value })
      return {
        name,
        label: labels[name] ?? name,
        type: typeOf(facts, options !== undefined),
        required: facts.required || dependent?.required.includes(name) === true,
        ...(options === undefined ? {} : { options }),
        ...(value === undefined ? {} : { value }),
      }
    }),
  )
  return fields.sort((a, b) => Number(b.required) - Number(a.required))
}

const typeOf = (facts: ArgFacts, listed: boolean): FormField['type'] =>
  facts.kind === 'boolean' ? 'boolean' : listed ? 'select' : facts.kind === 'integer' ? 'number' : 'text'

async function selection(facts: ArgFacts, proxmox: ProxmoxPort | undefined): Promise<Choice[] | undefined> {
  if (facts.kind === 'choice') return facts.options!.map((value) => ({ value, label: value }))
  const live = await choices(facts, proxmox).catch(() => [])
  // A long list is typed with completion, not scrolled through.
  return live.length > 0 && live.length < 100 ? live : undefined
}
