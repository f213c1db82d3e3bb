/**
 * Provides the contents of the pop-up dialogs in Slack and Discord. A dialog opens when a command is missing arguments,
 * or when the user has to type a name to confirm a change. The web chat also asks here for a form's new fields when a
 * value changes.
 *
 * Chat events normally go through a queue (the inbox), but these platforms only let us open a dialog within seconds of
 * the command or click. So the chat adapters call this class directly, while the event is still queued. It changes
 * nothing, except that `prepare` stores the user's incomplete request (a "pending order"), just as the queued event
 * will. The submitted values then arrive through the inbox as an ordinary click.
 */

import type { z } from 'zod'
import type { PendingOrder } from '../core/cards/pending-order.ts'
import { UserError } from '../core/errors.ts'
import { interpolate, type Language } from '../core/language.ts'
import { asksBack, type FormField, type Target } from '../core/message.ts'
import { bestEffort } from '../core/observed.ts'
import type { Order } from '../core/order.ts'
import type { Identity } from '../core/roles.ts'
import { withTimeLimit } from '../core/time-limit.ts'
import { describeArg, findArg } from '../core/values/args.ts'
import type { Click, DispatchServices, TypedLine } from '../orders/events.ts'
import {
  describeFaults,
  describeFieldFaults,
  fillDraft,
  fillForm,
  formTitle,
  introduceForm,
  labelFormSubmit,
  needsForm,
} from '../orders/form.ts'
import { listPlanFaults } from '../orders/form-faults.ts'
import { buildOrderFields } from '../orders/form-fields.ts'
import { cleanFormValues, cleanLine } from '../orders/intake.ts'
import { listObjectFaults } from '../orders/list-fields.ts'
import { createPendingOrder, savePending } from '../orders/order-card.ts'
import { buildOrder, readLocale } from '../orders/read-order.ts'
import { findNameFault, nameField } from '../orders/typed-name.ts'
import { openValueSources } from '../orders/value-sources.ts'
import { findDependencies } from '../orders/waiting/dependencies.ts'
import type { Entry } from '../syntax/catalogue.ts'
import { type Choice, choices } from '../syntax/complete.ts'
import { argumentFaults, listMissingArguments } from '../syntax/parse.ts'
import { parseLine } from '../syntax/parse-line.ts'
import { splitBlock } from '../syntax/pasted-block.ts'
import { readButtonOrder } from './buttons/command-buttons.ts'
import { withImpliedGuest } from './conversation/scene.ts'
import { readLocaleForLine } from './resolver/guess-line.ts'

/** A platform-independent description of a dialog. */
export interface OpenForm {
  /**
   * The key of the chat card that is waiting for the values. They are submitted as its `form.submit` action, unless
   * `action` is set.
   */
  card: string
  title: string
  text: string
  fields: FormField[]
  /** The names of the fields with too many options to include. `Forms.choices` autocompletes them as the user types. */
  completes: string[]
  labels: { submit: string; cancel: string }
  /** The errors of the last submission, by field name. */
  faults?: Record<string, string> | undefined
  /** Defaults to English. */
  language?: Language
  /** The action to submit, if it isn't `form.submit`. */
  action?: 'note'
  /** The hash of the plan that the user confirms by submitting the dialog. */
  plan?: string | undefined
}

/** Identifies the user who is interacting with a dialog, and the card that the dialog belongs to. */
interface Caller {
  card: string
  identity: Identity
  target: Target
  /** The plan hash of the button that was pressed. */
  plan?: string
  /** What the user has entered in the open form, and not sent yet. */
  values?: Record<string, string>
}

/** How long a dialog waits for the plan. A slower plan's errors are shown on the card instead. */
const planTimeoutMs = 1000

/** The kinds of argument that are autocompleted from the cluster's current data. */
const autocompletedKinds = ['guest', 'node', 'storage', 'iso']

export class Forms {
  readonly #services: DispatchServices
  readonly #currentServices: DispatchServices

  /**
   * @param services may have caching Proxmox clients, because a form's options can be a few seconds old
   * @param currentServices have no cache, so that a submission isn't refused for naming what was just created
   */
  constructor(services: DispatchServices, currentServices: DispatchServices = services) {
    this.#services = services
    this.#currentServices = currentServices
  }

  /**
   * Returns the form that a typed command or a `formButton` click should open. Returns `undefined` if no form is
   * needed, or if the request is rejected, in which case the queued event's reply will explain why.
   */
  async prepare(event: TypedLine | Click): Promise<OpenForm | undefined> {
    const services = this.#services
    try {
      const order = await ('action' in event ? readClickedOrder(event, services) : readIncompleteOrder(event, services))
      if (!order) return undefined

      await savePending(createPendingOrder('form', order, services), services)
      return await this.#buildArgumentForm(order)
    } catch (error) {
      if (error instanceof UserError) return undefined
      throw error
    }
  }

  /**
   * Returns the form that a card is waiting for, or `undefined` if there is none or the caller isn't the user who ran
   * the command. The form follows the caller's `values`. Without them, it is prefilled with what the user last sent.
   */
  async reopen({ card, identity, plan, values }: Omit<Caller, 'target'>): Promise<OpenForm | undefined> {
    const pending = await this.#findOwnPending(card, identity)
    if (!pending) return undefined

    const { kind, order, nameToType } = pending
    if (nameToType !== undefined) return { ...(await this.#buildNameForm(order, nameToType)), plan }
    if (kind !== 'form') return undefined
    if (values) return this.#buildArgumentForm(await this.#fillDraft(order, values))

    const { error, form } = (await this.#services.outbox.find(card))?.message ?? {}
    // If the last submission was rejected, the card has a copy of the form with the values that were sent.
    const faults = error?.fields
    return { ...(await this.#buildArgumentForm(order, faults && form?.fields)), faults }
  }

  /** Returns whether the caller may see a card's form, whose options can name what only its requester's role covers. */
  async mayOpen({ card, identity }: Pick<Caller, 'card' | 'identity'>): Promise<boolean> {
    return (await this.#findOwnPending(card, identity)) !== undefined
  }

  async #fillDraft(order: Order, entered: Record<string, string>): Promise<Order> {
    return fillDraft(order, await cleanFormValues(entered, this.#services.urls), this.#services)
  }

  /**
   * Validates submitted values and returns the error messages by field. The result is empty if the values are valid or
   * the form is no longer pending.
   */
  async check(card: string, submitted: Record<string, string>): Promise<Record<string, string>> {
    const pending = await this.#findPending(card)
    if (!pending) return {}

    const { kind, order, nameToType } = pending
    const nameFault = nameToType === undefined ? undefined : findNameFault(nameToType, submitted)
    if (nameFault) return describeFaults([nameFault], order, this.#services)?.fields ?? {}
    if (kind !== 'form') return {}

    const filled = fillForm(order, await cleanFormValues(submitted, this.#services.urls), this.#services)
    const faults = [
      ...(await listObjectFaults(order, filled, this.#services)),
      ...argumentFaults(filled, this.#services.catalogue.commandAt(order.path)),
    ]
    if (faults.length === 0) {
      const planning = withTimeLimit(planTimeoutMs, this.#listPlanFaults(filled))
      faults.push(...(await bestEffort(planning, 'the submission is planned again', [])))
    }
    return describeFieldFaults(faults, filled, this.#services)?.fields ?? {}
  }

  /**
   * Returns the plan's errors about fields. It doesn't plan a command that only reads, whose plan is all of its work,
   * or an order that will wait for other work, which may create what it names.
   */
  async #listPlanFaults(order: Order): Promise<UserError[]> {
    if (this.#services.catalogue.commandAt(order.path).risk === 'reads') return []

    const { blockers } = await findDependencies(order, this.#services)
    return blockers.length > 0 ? [] : listPlanFaults(order, this.#currentServices)
  }

  /**
   * Returns the autocomplete options for a field that contain the `typed` text. Users who may not request the command
   * get none, and users who are limited to pools only see what is in those pools.
   */
  async choices({ card, identity, target }: Caller, field: string, typed: string): Promise<Choice[]> {
    const order = await this.#findWaitingOrder(card)
    if (!order) return []

    const command = this.#services.catalogue.commandAt(order.path)
    const schema = findArg(command.args, field)
    if (!schema || command.scope !== 'cluster') return []

    const sources = await openValueSources(command, order.cluster, { identity, target }, this.#services)
    if (!sources) return []

    const search = typed.trim().toLowerCase()
    const allChoices = await choices(describeArg(schema), sources.proxmox)
    return allChoices.filter(({ value, label }) => [value, label].some((text) => text.toLowerCase().includes(search)))
  }

  /**
   * Returns whether the card is waiting for arguments, in which case closing the dialog cancels the request. This is
   * `false` for a confirmation by name, because the user may close that dialog just to see the plan behind it.
   */
  async waits(card: string): Promise<boolean> {
    return (await this.#findWaitingOrder(card)) !== undefined
  }

  async #findWaitingOrder(card: string): Promise<Order | undefined> {
    const pending = await this.#findPending(card)
    return pending?.kind === 'form' ? pending.order : undefined
  }

  async #findOwnPending(card: string, identity: Identity): Promise<PendingOrder | undefined> {
    const pending = await this.#findPending(card)
    return pending && this.#services.access.samePerson(identity, pending.order.requester) ? pending : undefined
  }

  /** Returns the card's pending request, unless it has expired or its command no longer exists. */
  async #findPending(card: string): Promise<PendingOrder | undefined> {
    const pending = await this.#services.pendingOrders.find(card)
    const isOpen = pending !== undefined && pending.expiresAt >= this.#services.now()
    return isOpen && this.#services.catalogue.get(pending.order.path) ? pending : undefined
  }

  /** Builds the form that asks the user to confirm a change by typing `name`. */
  async #buildNameForm(order: Order, name: string): Promise<OpenForm> {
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

  /**
   * Builds the form for a command's arguments. If `submittedFields` is given, those are shown instead of new fields.
   */
  async #buildArgumentForm(order: Order, submittedFields?: FormField[]): Promise<OpenForm> {
    const { card, path, language } = order
    const { actions } = this.#services.strings[language]
    const entry = this.#services.catalogue.get(path)!

    const fields = submittedFields ?? (await buildOrderFields(order, this.#services))

    return {
      card,
      title: formTitle(order, this.#services),
      text: introduceForm(order, this.#services),
      fields,
      language,
      completes: fields
        .filter((field) => field.type === 'text' && isAutocompleted(entry, field))
        .map(({ name }) => name),
      labels: { submit: labelFormSubmit(order, this.#services), cancel: actions['form.cancel'] },
    }
  }
}

/** Parses a typed command and returns it as an order if it is missing required arguments. */
async function readIncompleteOrder(received: TypedLine, services: DispatchServices): Promise<Order | undefined> {
  const typed = await cleanLine(received, services.urls)
  // Don't open a dialog for several pasted commands. Each of them asks for its arguments on its own card.
  if (splitBlock(typed.text, services.catalogue).lines.length > 1) return undefined

  const line = { typed, parsed: parseLine(typed.text, services.catalogue) }
  const locale = await readLocaleForLine(line, services)
  // Fill in the guest if the conversation implies one, as with `why?` under an alert.
  const order = await withImpliedGuest(await buildOrder(line, locale, services), line, services)
  return listMissingArguments(order, services.catalogue.commandAt(order.path)).length > 0 ? order : undefined
}

/** Returns the order for the command behind the clicked button, if that button should open a form. */
async function readClickedOrder(click: Click, services: DispatchServices): Promise<Order | undefined> {
  const card = await services.outbox.find(click.card)
  const line = card?.message.actions?.find(({ id }) => id === click.action)?.line
  const locale = await readLocale(click, services)
  // If the card asks the user to clarify a message, keep using the card's language.
  if (card?.language && asksBack(card.message)) locale.language = card.language
  const order = card && line ? await readButtonOrder(card, line, click, locale, services) : undefined
  return card && order && needsForm(order, card.message, services) ? order : undefined
}

const isAutocompleted = ({ command: { args } }: Entry, { name }: FormField): boolean =>
  autocompletedKinds.includes(describeArg(args.shape[name] as z.ZodType).kind)
