/** Changes a finished card both for programs and for people, who may see an abridged form of it. */
import type { Action, Message } from '../message.ts'

/** `change` gets an empty text if the card has none. */
export function amendText(card: Message, change: (text: string) => string): Message {
  const amended = { ...card, text: change(card.text ?? '').trim() }
  if (card.abridged) amended.abridged = { ...card.abridged, text: change(card.abridged.text ?? '').trim() }
  return amended
}

export function amendButtons(card: Message, change: (actions: Action[]) => Action[]): Message {
  const amended = { ...card, actions: change(card.actions ?? []) }
  if (card.abridged?.actions) amended.abridged = { ...card.abridged, actions: change(card.abridged.actions) }
  return amended
}
