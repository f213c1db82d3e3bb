/**
 * Converts the cards that ask what a free-text message meant: offers of commands, and questions about a word.
 *
 * Up to format 4, such a card was `refused` with an error code. An offer with a plan kept its command on a first
 * button, which only ran that command and which the chat hid. Now the card is `waiting` and has a `kind`, the error's
 * sentences open its text, and Confirm carries the command.
 */
import type { Action, Message, MessageError } from '../../../core/message.ts'

/** If `abridged` is set, the chat showed it in place of the card's own text, fields and buttons. */
type OldMessage = Message & { abridged?: Pick<Message, 'text' | 'fields' | 'table' | 'actions'> }

/** Returns an offer or a question in its current shape, and any other message unchanged. */
export function convertOffer(message: OldMessage): OldMessage {
  const kind = findKind(message)
  if (!kind) return message

  const { abridged, error, text: _text, fields: _fields, actions: oldActions = [], ...rest } = message
  const { text = '', fields, actions = oldActions } = abridged ?? message

  const converted: Message = { ...rest, state: 'waiting', kind, text: `${writeOpening(error!)}\n\n${text}`.trim() }
  if (fields) converted.fields = fields
  if (actions.length > 0) converted.actions = moveLineToConfirm(actions, oldActions[0])
  return converted
}

function findKind({ title, error, form }: Message): Message['kind'] {
  if (error?.code === 'unknown-meaning') return 'question'

  // The error for a mistyped command has the same code as an offer, but its title is the typed line.
  const asks = title.endsWith('?') || form !== undefined
  return error?.code === 'unknown-command-near' && asks ? 'offer' : undefined
}

/** Joins an error's sentences. The hint is either the one offered command, or rows of text. */
function writeOpening({ says, hint, commands = [] }: MessageError): string {
  return commands.includes(hint) ? `${says} \`${hint.replaceAll('`', "'")}\`` : `${says}\n${hint}`
}

/** Replaces the button that only runs the offered command with Confirm, if the offer has that. */
function moveLineToConfirm(actions: Action[], run: Action | undefined): Action[] {
  const confirm = actions.find(({ id }) => id === 'confirm')
  if (!confirm || run?.line === undefined) return actions

  return [{ ...confirm, line: run.line }, ...actions.filter(({ id }) => id !== run.id && id !== 'confirm')]
}
