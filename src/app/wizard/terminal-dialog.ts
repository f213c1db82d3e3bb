/**
 * The interactive implementation of `Dialog`, which `quorum setup` uses in a terminal. It is built on `@clack/prompts`.
 */
import type { Readable, Writable } from 'node:stream'
import { confirm, intro, log, outro, password, select, text } from '@clack/prompts'
import { CliError } from '../cli-error.ts'
import type { Accept, Dialog, Prompt, PromptChoice } from './dialog.ts'
import type { WizardTranslate } from './texts.ts'

/**
 * Thrown when the user cancels the setup. Unlike a `CliError` for an invalid answer, it doesn't repeat the question.
 */
class Cancelled extends Error {}

const marginColumns = 4

/** Creates a dialog that prompts for whatever the flags didn't answer, and asks again after an invalid answer. */
export function openTerminalDialog(
  translate: WizardTranslate,
  streams: { input: Readable; output: Writable & { columns?: number } },
): Dialog {
  /** Wraps a message at spaces. The library only wraps questions, so the terminal would break messages mid-word. */
  function wrap(message: string): string {
    const width = Math.max(40, (streams.output.columns || 80) - marginColumns)
    // While more than `width` characters remain, matches as many words as fit (or one overlong word) and the next
    // space.
    const fullRow = new RegExp(`(?=.{${width + 1}})(.{1,${width}}|\\S+) `, 'gy')
    // Don't wrap `pveum` commands, which the user has to paste.
    return message.replace(/^(?!pveum).+/gm, (line) => line.replace(fullRow, '$1\n'))
  }

  /**
   * Awaits a prompt, and throws `Cancelled` if it resolves to a symbol, which is how the library signals a
   * cancellation.
   */
  async function awaitAnswer<T>(prompt: Promise<T | symbol>): Promise<T> {
    const answer = await prompt
    if (typeof answer === 'symbol') throw new Cancelled(translate('cancelled'))
    return answer
  }

  async function askUntilAccepted<T>(
    question: Prompt,
    prompt: () => Promise<string | symbol>,
    accept: Accept<T>,
  ): Promise<T> {
    let { answer } = question
    for (;;) {
      while (answer === undefined || (answer === '' && !question.isOptional)) answer = await awaitAnswer(prompt())
      try {
        return await accept(answer)
      } catch (error) {
        if (!(error instanceof CliError)) throw error
        log.error(wrap(error.message), streams)
        answer = undefined
      }
    }
  }

  async function requireYes(options: { message: string; initialValue: boolean }): Promise<void> {
    const isYes = await awaitAnswer(confirm({ ...streams, ...options, active: translate('yes'), inactive: 'No' }))
    if (!isYes) throw new Cancelled(translate('cancelled'))
  }

  intro(translate('intro'), streams)
  return {
    ask(question, accept) {
      const { message, suggestion = '' } = question
      const options = { ...streams, message, placeholder: suggestion, defaultValue: suggestion }
      return askUntilAccepted(
        question,
        () => text(options),
        (answer) => accept(answer.trim()),
      )
    },
    askSecret: (question, accept) =>
      askUntilAccepted(question, () => password({ ...streams, message: question.message }), accept),
    async choose<T extends string>(message: string, choices: readonly PromptChoice<T>[]): Promise<T> {
      // Hide the library's instructions, which are only available in English.
      const prompt = select<string>({ ...streams, message, options: [...choices], showInstructions: false })
      return (await awaitAnswer(prompt)) as T
    },
    confirmChanges: (message) => requireYes({ message, initialValue: true }),
    confirmTrust: (message) => requireYes({ message, initialValue: false }),
    waitForPerson: (message) => requireYes({ message, initialValue: true }),
    info: (message) => log.info(wrap(message), streams),
    link: (url) => void streams.output.write(`\n${url}\n\n`),
    success: (message) => log.success(wrap(message), streams),
    warn: (message) => log.warn(wrap(message), streams),
    finish: (message) => outro(message, streams),
  }
}
