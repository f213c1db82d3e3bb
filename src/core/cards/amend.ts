/**
 * Helpers for editing a card that has already been built. They change both the full message, which scripts read, and
 * the `abridged` version that users may see instead.
 */
import type { Action, Message } from '../message.ts'

/** Returns a copy of the card with `change` applied to its text. A missing text is passed as an empty string. */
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
