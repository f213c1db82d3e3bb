/**
 * Lets tests act as a Discord user: run slash commands, click buttons, pick from menus and submit modals. Each action
 * sends an interaction to the bot and resolves with its first response. Actions that Discord's client wouldn't allow,
 * such as submitting a modal with an empty required field, throw an error.
 */
import { until } from '../../until.ts'
import { type Fields, fields, list, string } from '../slack/fields.ts'
import { Interaction } from './answer-rules.ts'
import { buttonsIn, Component, flat } from './components.ts'
import type { Guild } from './guild.ts'
import type { Delivery, Interactions, Modal } from './interactions.ts'
import { messageJson } from './messages-api.ts'
import { commandData, envelope, type Values } from './payloads.ts'
import type { DiscordMessage } from './transcript.ts'

export interface Place {
  user: string
  channel: string
}

/** The actions of a Discord user. Users and channels can be given by name or ID. */
export interface Person {
  /** Runs a slash command, such as `vm create`, with these option values. */
  slash(path: string, values: Values, at: Place): Promise<Delivery>
  /** Types into the option `focused`. The result's `choices` are the bot's suggestions. */
  autocomplete(
    path: string,
    values: Values,
    focused: string,
    at: Place,
  ): Promise<Delivery & { choices: { name: string; value: string | number }[] }>
  /** Presses a button. `button` is its `custom_id`, a prefix of that, or its label. */
  click(at: { user: string; message: DiscordMessage; button: string }): Promise<Delivery>
  /**
   * Picks options by value in a message's select menu. The menu keeps a user's selection until the message is edited,
   * and until then Discord ignores the same selection (discord-api-docs issues 3441 and 4801). The result is then
   * `dropped`.
   */
  pick(at: { user: string; message: DiscordMessage; values: string[] }): Promise<Delivery | 'dropped'>
  /** Returns the modal that is open for this user, if any. */
  modal(user: string): Modal | undefined
  /** Fills in and submits the user's open modal. `values` is keyed by `custom_id`. */
  submitModal(at: { user: string; values?: Record<string, string> }): Promise<Delivery>
  /** Sends the same interaction again, as Discord may do when a session is resumed. */
  redeliver(delivery: Delivery): void
}

export interface PersonParts {
  guild: Guild
  interactions: Interactions
  newId: () => string
  registered: () => Fields[]
  dispatch: (payload: Fields) => void
}

const directChannelType = 1
const Context = { guild: 0, botDirectMessage: 1 }

/**
 * Returns a field as it is submitted, with the typed value or else its default. For a select menu, `typed` is a
 * comma-separated list of values. Throws if the value isn't allowed.
 */
function toSubmittedField(field: Fields, typed: string | undefined): Fields {
  const { type, id, custom_id } = field
  const name = string(custom_id)
  if (type === Component.stringSelect) {
    const options = list(field.options).map(fields)
    const chosen =
      typed === undefined
        ? options.filter((option) => option.default === true)
        : options.filter(({ value }) => typed.split(',').includes(string(value)))
    if (chosen.length > Number(field.max_values ?? 1)) throw new Error(`field ${name} takes fewer options`)
    if (typed && chosen.length === 0) throw new Error(`field ${name} does not offer ${typed}`)
    if (chosen.length === 0 && field.required !== false) throw new Error(`field ${name} must be filled in`)
    // The phone apps don't let a user clear the selection (discord-api-docs issue 8272).
    const isCleared = chosen.length === 0 && options.some((option) => option.default === true)
    if (isCleared && field.min_values !== 0) throw new Error(`field ${name} cannot be cleared`)
    return { type, id, custom_id, values: chosen.map(({ value }) => value) }
  }
  const value = typed ?? string(field.value)
  if (value === '' && field.required !== false) throw new Error(`field ${name} must be filled in`)
  if (value.length > Number(field.max_length ?? 4000))
    throw new Error(`field ${name} takes ${field.max_length} characters`)
  return { type, id, custom_id, value }
}

/** Returns a submitted modal's components. Each is a label or row around one field, with IDs counting up from 1. */
function submittedParts(modal: Modal, values: Record<string, string>): Fields[] {
  const known = flat(modal.components).flatMap(({ custom_id }) => (custom_id ? [string(custom_id)] : []))
  for (const name of Object.keys(values)) if (!known.includes(name)) throw new Error(`there is no field ${name}`)
  return modal.components.map((part, index) => {
    const inner = fields(part.component ?? list(part.components)[0])
    const field = toSubmittedField({ id: index * 2 + 2, ...inner }, values[string(inner.custom_id)])
    const wrapper = { type: part.type, id: index * 2 + 1 }
    return part.component ? { ...wrapper, component: field } : { ...wrapper, components: [field] }
  })
}

export function createPerson({ guild, interactions, newId, registered, dispatch }: PersonParts): Person {
  function send(type: number, at: Place, data: Fields, message?: DiscordMessage): Promise<Delivery> {
    const user = guild.user(at.user).id
    const channel = guild.channel(at.channel).id
    const messageField = message ? { message: messageJson(message, guild.applicationId) } : {}
    const payload = { ...envelope({ guild, newId, ...at, type }), data, ...messageField }
    return interactions.deliver({ type, user, channel, message }, payload)
  }

  /**
   * Returns the commands available in a channel. Guild commands aren't offered in direct messages, and global commands
   * are only offered in their `contexts`.
   */
  function offeredAt({ channel }: Place): Fields[] {
    const isDirect = guild.channel(channel).type === directChannelType
    const context = isDirect ? Context.botDirectMessage : Context.guild
    return registered().filter(({ guild_id, contexts }) => {
      if (guild_id !== undefined) return !isDirect
      return !Array.isArray(contexts) || contexts.includes(context)
    })
  }

  /** Waits until there are commands to pick, because a bot only registers them shortly after it starts. */
  const waitForCommands = (at: Place) => until(() => offeredAt(at).length > 0, 'commands in the picker')

  /** Each user's last selection, keyed by user, message and the message's number of edits. */
  const picks = new Map<string, string>()

  return {
    redeliver: ({ payload }) => dispatch(payload),
    modal: (user) => interactions.modals.get(guild.user(user).id),
    async slash(path, values, at) {
      if (offeredAt(at).length === 0) await waitForCommands(at)
      return send(Interaction.command, at, commandData(offeredAt(at), path, values))
    },
    async autocomplete(path, values, focused, at) {
      if (offeredAt(at).length === 0) await waitForCommands(at)
      const delivery = await send(Interaction.autocomplete, at, commandData(offeredAt(at), path, values, focused))
      const { choices } = fields(fields(delivery.response).data)
      return { ...delivery, choices: list(choices) as { name: string; value: string | number }[] }
    },
    async click({ user, message, button }) {
      const all = buttonsIn(message.components)
      const found =
        all.find(({ customId }) => customId === button) ??
        all.find(({ label, customId }) => label === button || customId.startsWith(button))
      if (message.deleted || !found) throw new Error(`there is no button ${button}: ${JSON.stringify(all)}`)
      const data = { custom_id: found.customId, component_type: Component.button, id: 1 }
      return send(Interaction.component, { user, channel: message.channel }, data, message)
    },
    async pick({ user, message, values }) {
      const menu = flat(message.components).find(({ type }) => type === Component.stringSelect)
      if (message.deleted || !menu) throw new Error('there is no menu')
      const { type: component_type, ...picked } = toSubmittedField(menu, values.join())

      const drawnMenu = `${guild.user(user).id} ${message.id} ${message.edits}`
      const choice = JSON.stringify(picked.values)
      if (picks.get(drawnMenu) === choice) return 'dropped'

      picks.set(drawnMenu, choice)
      return send(Interaction.component, { user, channel: message.channel }, { ...picked, component_type }, message)
    },
    async submitModal({ user, values = {} }) {
      const { id } = guild.user(user)
      const modal = interactions.modals.get(id)
      if (!modal) throw new Error(`${user} has no modal open`)
      const data = { custom_id: modal.customId, components: submittedParts(modal, values) }
      interactions.modals.delete(id)
      // Leave out a deleted message, since Discord's docs don't promise that it is still included.
      return send(
        Interaction.modal,
        { user, channel: modal.channel },
        data,
        modal.from?.deleted ? undefined : modal.from,
      )
    },
  }
}
