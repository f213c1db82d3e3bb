/**
 * Serves the pop-up dialogs in which Slack and Discord ask for a command's missing arguments, or for the name
 * that confirms a change.
 *
 * These platforms open a dialog only within seconds of the command or click, which is too soon to wait for the inbox.
 * So the chat adapters call this class directly, while the event is still queued. It changes nothing, except that
 * `prepare` stores the waiting form just as the event will. The submitted values then arrive through the inbox as an
 * ordinary click.
 */

import type { z } from 'zod'
import { UserError } from '../core/errors.ts'
import { interpolate, type Language } from '../core/language.ts'
import { asksBack, type FormField, type Target } from '../core/message.ts'
import type { Order, PendingOrder } from '../core/order.ts'
import type { ProxmoxPort } from '../core/ports.ts'
import { type Identity, isRoleAtLeast, roleToRequest } from '../core/roles.ts'
import { describeArg, findArg } from '../core/values/args.ts'
import type { Click, DispatchServices, TypedLine } from '../orders/events.ts'
import { buildFormFields, describeFaults, fillForm, formTitle, introduceForm, needsForm } from '../orders/form.ts'
import { createPendingOrder, savePending } from '../orders/order-card.ts'
import { readLocale, readOrder } from '../orders/read-order.ts'
import { limitToPools, requesterRights, rightsFor } from '../orders/rights.ts'
import { findNameFault, nameField } from '../orders/typed-name.ts'
import type { Entry } from '../syntax/catalogue.ts'
import { type Choice, choices } from '../syntax/complete.ts'
import { argumentFaults, listMissingArguments } from '../syntax/parse.ts'
import { splitBlock } from '../syntax/pasted-block.ts'
import { readButtonOrder } from './buttons/command-buttons.ts'
import { withImpliedGuest } from './conversation/scene.ts'
import { readLocaleForLine } from './resolver/guess-line.ts'

/** A form for a dialog of the chat platform. */
export interface OpenForm {
  /** The card that waits for the values: they are sent as its `form.submit`. */
  card: string
  title: string
  text: string
  fields: FormField[]
  /** Fields whose list is too long to send along: `choices` completes what is typed. */
  completes: string[]
  labels: { submit: string; cancel: string }
  /** Absent: English. */
  language?: Language
  /** What sending it does, if it is not `form.submit`. */
  action?: 'note'
  /** The hash of the plan that sending it agrees to. */
  plan?: string | undefined
}

interface Caller {
  card: string
  identity: Identity
  target: Target
  /** The `plan` of the button that was pressed. */
  plan?: string
}

/** Kinds of argument that the live cluster completes. */
const completedKinds = ['guest', 'node', 'storage', 'iso']

export class Forms {
  readonly #services: DispatchServices
  readonly #live: (cluster: string) => ProxmoxPort

  /** @param live clusters whose lists may be a few seconds old */
  constructor(services: DispatchServices, live: (cluster: string) => ProxmoxPort) {
    this.#services = services
    this.#live = live
  }

  /** The form that a line or a `formButton` opens. Undefined also if it is refused: its card says why. */
  async prepare(event: TypedLine | Click): Promise<OpenForm | undefined> {
    const services = this.#services
    try {
      const order = await ('action' in event ? readClicked(event, services) : readIncomplete(event, services))
      if (!order) return undefined

      await savePending(createPendingOrder('form', order, services), services)
      return await this.#open(order)
    } catch (error) {
      if (error instanceof UserError) return undefined
      throw error
    }
  }

  /** The form that waits on this card, for its requester. After a wrong value it has what they had sent. */
  async reopen({ card, identity, plan }: Caller): Promise<OpenForm | undefined> {
    const pending = await this.#findPending(card)
    if (!pending || !this.#services.access.samePerson(identity, pending.order.requester)) return undefined

    const { kind, order, nameToType } = pending
    if (nameToType !== undefined) return { ...(await this.#openForName(order, nameToType)), plan }
    const { error, form } = (await this.#services.outbox.find(card))?.message ?? {}
    const refusedFields = error?.fields && form?.fields
    return kind === 'form' ? this.#open(order, refusedFields) : undefined
  }

  /** What is wrong with these values, by field; empty if nothing is, or if the form no longer waits. */
  async check(card: string, submitted: Record<string, string>): Promise<Record<string, string>> {
    const pending = await this.#findPending(card)
    if (!pending) return {}

    const { kind, order, nameToType } = pending
    const nameFault = nameToType === undefined ? undefined : findNameFault(nameToType, submitted)
    if (nameFault) return describeFaults([nameFault], order, this.#services)?.fields ?? {}
    if (kind !== 'form') return {}

    const filled = fillForm(order, submitted, this.#services)
    const faults = argumentFaults(filled, this.#services.catalogue.commandAt(order.path))
    return describeFaults(faults, order, this.#services)?.fields ?? {}
  }

  /** Values for a field from the live cluster; none for people who may not run the command. */
  async choices({ card, identity, target }: Caller, field: string, typed: string): Promise<Choice[]> {
    const order = await this.#findWaitingOrder(card)
    if (!order) return []

    const command = this.#services.catalogue.commandAt(order.path)
    const schema = findArg(command.args, field)
    if (!schema || command.cluster === false) return []

    const place = { cluster: order.cluster, channel: target }
    const { role, pools } = await rightsFor(this.#services.access, command, identity, place)
    if (!isRoleAtLeast(role, roleToRequest(command))) return []

    const search = typed.trim().toLowerCase()
    const all = await choices(describeArg(schema), limitToPools(this.#live(order.cluster), pools))
    return all.filter(({ value, label }) => [value, label].some((text) => text.toLowerCase().includes(search)))
  }

  /** Whether closing the dialog cancels the order. The question for a name stays, because the dialog hides its plan. */
  async waits(card: string): Promise<boolean> {
    return (await this.#findWaitingOrder(card)) !== undefined
  }

  async #findWaitingOrder(card: string): Promise<Order | undefined> {
    const pending = await this.#findPending(card)
    return pending?.kind === 'form' ? pending.order : undefined
  }

  async #findPending(card: string): Promise<PendingOrder | undefined> {
    const pending = await this.#services.pendingOrders.find(card)
    const isOpen = pending !== undefined && pending.expiresAt >= this.#services.now()
    return isOpen && this.#services.catalogue.get(pending.order.path) ? pending : undefined
  }

  async #openForName(order: Order, name: string): Promise<OpenForm> {
    const { card, language } = order
    const strings = this.#services.strings[language]
    const planTitle = (await this.#services.outbox.find(card))?.message.title

    return {
      card,
      title: formTitle(order, this.#services),
      text: [planTitle, interpolate(strings.common.soloNameText, { name })].filter(Boolean).join('\n'),
      fields: [nameField(name, strings)],
      language,
      completes: [],
      labels: { submit: strings.actions.confirm, cancel: strings.actions.cancel },
    }
  }

  async #open(order: Order, sent?: FormField[]): Promise<OpenForm> {
    const { card, path, cluster, language, values } = order
    const { actions } = this.#services.strings[language]
    const entry = this.#services.catalogue.get(path)!

    const { pools } = await requesterRights(order, this.#services)
    const live = entry.command.cluster === false ? undefined : limitToPools(this.#live(cluster), pools)
    const fields = sent ?? (await buildFormFields(entry, values, language, live, pools ? undefined : this.#services))

    return {
      card,
      title: formTitle(order, this.#services),
      text: introduceForm(order, this.#services),
      fields,
      language,
      completes: fields.filter((field) => field.type === 'text' && isCompleted(entry, field)).map(({ name }) => name),
      labels: { submit: actions['form.submit'], cancel: actions['form.cancel'] },
    }
  }
}

async function readIncomplete(typed: TypedLine, services: DispatchServices): Promise<Order | undefined> {
  // Each line of a block asks on its own card.
  if (splitBlock(typed.text, services.catalogue).lines.length > 1) return undefined

  const locale = await readLocaleForLine(typed, services)
  const order = await withImpliedGuest(await readOrder(typed, locale, services), typed, services)
  return listMissingArguments(order, services.catalogue.commandAt(order.path)).length > 0 ? order : undefined
}

async function readClicked(click: Click, services: DispatchServices): Promise<Order | undefined> {
  const card = await services.outbox.find(click.card)
  const line = card?.message.actions?.find(({ id }) => id === click.action)?.line
  const locale = await readLocale(click, services)
  if (card?.language && asksBack(card.message)) locale.language = card.language
  const order = card && line ? await readButtonOrder(card, line, click, locale, services) : undefined
  return card && order && needsForm(order, card.message, services) ? order : undefined
}

const isCompleted = ({ command: { args } }: Entry, { name }: FormField): boolean =>
  completedKinds.includes(describeArg(args.shape[name] as z.ZodType).kind)
