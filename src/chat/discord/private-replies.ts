/**
 * Sends ephemeral messages, which only one user can see, such as the rejection of their command.
 *
 * We send them through the webhook of the user's interaction (their command or click), whose token is valid for 15
 * minutes. Without a usable token, the result is `no-token`, and the caller must reach the user in another way.
 */
import { MessageFlags, type REST, Routes } from 'discord.js'
import { clickOn } from '../cards.ts'
import { asEdit, type CardDrawing, sendFirstAccepted } from './drawings.ts'
import { Code, isCode, type SendResult, toRejection } from './errors.ts'
import type { InteractionTokens, OpenInteraction } from './interaction-tokens.ts'
import { ephemeral } from './place.ts'

export interface ReplyOptions {
  rest: Pick<REST, 'post' | 'patch' | 'delete'>
  applicationId: string
  tokens: InteractionTokens
}

export type ReplyResult = SendResult | { kind: 'no-token' }

const invalidTokenCodes = [Code.unknownWebhook, Code.invalidToken, Code.unknownInteraction, Code.unknownMessage]

export class PrivateReplies {
  readonly #options: ReplyOptions

  constructor(options: ReplyOptions) {
    this.#options = options
  }

  /** Returns the interaction that a card responds to, or `undefined` if there is none with a usable token. */
  async findInteraction(cardKey: string): Promise<OpenInteraction | undefined> {
    const interaction = this.#options.tokens.find(cardKey)
    return interaction && (await interaction.acknowledged) ? interaction : undefined
  }

  /** Shows a new ephemeral message. `draw` returns its renderings, richest first, for Discord to accept one. */
  async show(draw: () => CardDrawing[], interaction: OpenInteraction | undefined): Promise<ReplyResult> {
    if (!interaction) return { kind: 'no-token' }

    try {
      const id = await sendFirstAccepted(draw(), (drawing) => this.#send(drawing, interaction))
      return { kind: 'shown', posted: `${ephemeral}/${id}` }
    } catch (error) {
      return isCode(error, ...invalidTokenCodes) ? { kind: 'no-token' } : toRejection(error)
    }
  }

  /** Edits a card's ephemeral message. Does nothing if we no longer have a valid token. */
  edit(cardKey: string, messageId: string, drawings: CardDrawing<object>[]): Promise<void> {
    return this.#change(cardKey, messageId, (route) =>
      sendFirstAccepted(drawings, (drawing) => this.#options.rest.patch(route, { ...asEdit(drawing), auth: false })),
    )
  }

  /** Deletes a card's ephemeral message. Does nothing if we no longer have a valid token. */
  remove(cardKey: string, messageId: string): Promise<void> {
    return this.#change(cardKey, messageId, (route) => this.#options.rest.delete(route, { auth: false }))
  }

  /** Runs `request` on the message's webhook route. Prefers the token of a click on the message, which is newer. */
  async #change(cardKey: string, messageId: string, request: (route: `/${string}`) => Promise<unknown>): Promise<void> {
    const click = await this.findInteraction(clickOn(cardKey))
    const interaction = click ?? (await this.findInteraction(cardKey))
    if (!interaction) return

    try {
      // Without an ID, the route means the interaction's "original" message, which for a click is the clicked one.
      await request(
        Routes.webhookMessage(this.#options.applicationId, interaction.token, click ? undefined : messageId),
      )
    } catch (error) {
      if (!isCode(error, ...invalidTokenCodes)) throw error
    }
  }

  /** Removes the "is thinking…" placeholder. Used when the reply is a public message instead. */
  removeThinking(cardKey: string, interaction: OpenInteraction | undefined): void {
    if (interaction?.kind !== 'reply') return
    const { rest, applicationId, tokens } = this.#options
    tokens.replied(cardKey)
    rest.delete(Routes.webhookMessage(applicationId, interaction.token), { auth: false }).catch(() => {})
  }

  /** Sends one rendering. The token in the URL authorizes the request, so `auth: false` omits the bot's token. */
  #send({ body, files = [] }: CardDrawing, { kind, token }: OpenInteraction): Promise<unknown> {
    const { rest, applicationId } = this.#options

    // A command was acknowledged with a private "is thinking…", so replace that with the reply.
    if (kind === 'reply')
      return rest.patch(Routes.webhookMessage(applicationId, token), { ...asEdit({ body, files }), auth: false })

    const ephemeralBody = { ...body, flags: body.flags | MessageFlags.Ephemeral }
    // `wait` makes Discord respond with the new message, whose ID we need.
    const query = new URLSearchParams({ wait: 'true' })
    return rest.post(Routes.webhook(applicationId, token), { body: ephemeralBody, files, query, auth: false })
  }
}
