import type { Readable, Writable } from 'node:stream'
import { confirm, intro, log, outro, password, select, text } from '@clack/prompts'
import { CliError } from '../cli-error.ts'
import type { Accept, Dialog, Prompt, PromptChoice } from './dialog.ts'
import type { WizardTranslate } from './texts.ts'

/** The person has ended the setup. Unlike a wrong answer, this is not followed by the same question. */
class Cancelled extends Error {}

const marginColumns = 4

/** Asks for what the flags leave open, and again after a wrong answer. */
export function openTerminalDialog(
  translate: WizardTranslate,
  streams: { input: Readable; output: Writable & { columns?: number } },
): Dialog {
  /** The library wraps questions but not messages, which the terminal would then break inside a word. */
  function wrap(message: string): string {
    const width = Math.max(40, (streams.output.columns || 80) - marginColumns)
    const fullRow = new RegExp(`(?=.{${width + 1}})(.{1,${width}}|\\S+) `, 'gy')
    // A line to paste must stay in one piece.
    return message.replace(/^(?!pveum).+/gm, (line) => line.replace(fullRow, '$1\n'))
  }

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
    let answer = question.answer ?? ''
    for (;;) {
      while (!answer) answer = await awaitAnswer(prompt())
      try {
        return await accept(answer)
      } catch (error) {
        if (!(error instanceof CliError)) throw error
        log.error(wrap(error.message), streams)
        answer = ''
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
      // The library has its instructions in English only.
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
