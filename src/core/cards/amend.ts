/** Helpers for editing a card that has already been built. */
import type { Action, Message } from '../message.ts'

/** Returns a copy of the card with `change` applied to its text. A missing text is passed as an empty string. */
export function amendText(card: Message, change: (text: string) => string): Message {
  return { ...card, text: change(card.text ?? '').trim() }
}

export function amendButtons(card: Message, change: (actions: Action[]) => Action[]): Message {
  return { ...card, actions: change(card.actions ?? []) }
}
