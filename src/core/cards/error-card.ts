/**
 * Keeps the card of an error from saying anything twice. Its title is the first sentence of the error, and a hint that
 * is only a command is shown as a button.
 *
 * `message.error` always has the whole explanation and hint, for the web chat's API and for notifications. The chats
 * show what shown-error.ts leaves of it.
 */
import { defineTexts, interpolate, type Language } from '../language.ts'
import type { Message, MessageError } from '../message.ts'
import { hasTimestamps } from '../time.ts'
import { splitFirstSentence } from './shown-error.ts'

declare module '../message.ts' {
  interface MessageError {
    /** Set if the hint is only a command, and a button of the card runs it. */
    isHintOnButton?: boolean
  }
}

const texts = defineTexts({
  en: { notDone: 'Not done', notDoneWith: 'Not done: {act}' },
  es: { notDone: 'No se hizo', notDoneWith: 'No se hizo: {act}' },
})

/** About two lines on a phone. */
const maxTitleLength = 90

/**
 * Returns the title for an error's card, which is the error's first sentence. If that is too long, or has code or a
 * time that a title can't show, the title only says that the action wasn't done.
 * @param act the title of the command, such as "Create a VM", if there is one
 */
export function titleError({ says }: MessageError, act: string | undefined, language: Language): string {
  const { sentence } = splitFirstSentence(says)
  const isPlainText = !sentence.includes('`') && !hasTimestamps(sentence)
  if (isPlainText && sentence.length <= maxTitleLength) return sentence

  return act === undefined ? texts[language].notDone : interpolate(texts[language].notDoneWith, { act })
}

/** Returns the message with a reworded error. A title that was taken from the old wording follows the new one. */
export function withRewordedError(message: Message, error: MessageError): Message {
  const isTitleFromError = message.error && splitFirstSentence(message.error.says).sentence === message.title
  return { ...message, error, title: isTitleFromError ? splitFirstSentence(error.says).sentence : message.title }
}
