/**
 * How the steps of `quorum setup` ask their questions.
 *
 * Every question has a flag that answers it, so the same steps serve a person and a script. A step passes a function
 * that tests the answer. In a terminal a wrong answer is asked again (terminal-dialog.ts); in a script it ends the
 * setup.
 */
import { CliError } from '../cli-error.ts'
import type { WizardTranslate } from './texts.ts'

export interface Prompt {
  message: string
  /** The flag that answers it. */
  flag: string
  /** An answer that is tried before anybody is asked. */
  answer?: string | undefined
  /** What Enter accepts, and what is used when nobody can be asked. */
  suggestion?: string | undefined
}

export interface PromptChoice<T extends string> {
  value: T
  label: string
}

/** Tests an answer and returns what it stands for. @throws CliError with the reason and the next step */
export type Accept<T> = (answer: string) => Promise<T>

/** How the steps of the setup talk to the person: with prompts in a terminal, or by flags alone. */
export interface Dialog {
  ask<T>(question: Prompt, accept: Accept<T>): Promise<T>
  askSecret<T>(question: Prompt, accept: Accept<T>): Promise<T>
  /** The first choice is the default. */
  choose<T extends string>(message: string, choices: readonly [PromptChoice<T>, ...PromptChoice<T>[]]): Promise<T>
  /** Asks before the changes that the person has described. Flags need no such question. */
  confirmChanges(message: string): Promise<void>
  /** Asks for what only a person can check; Enter alone says no. Without a terminal the setup ends with `refusal`. */
  confirmTrust(message: string, refusal: string): Promise<void>
  /** Waits while the person does something elsewhere. Without a terminal the setup ends with `refusal`. */
  waitForPerson(message: string, refusal: string): Promise<void>
  info(text: string): void
  /** Prints a link or another long line in one piece, so that it can be clicked or copied. */
  link(url: string): void
  success(text: string): void
  warn(text: string): void
  finish(text: string): void
}

/** Never asks: a missing or wrong answer ends the setup and names its flag. */
export function createFlagDialog(translate: WizardTranslate, print: (text: string) => void): Dialog {
  async function ask<T>({ message, flag, answer, suggestion }: Prompt, accept: Accept<T>): Promise<T> {
    const value = answer || suggestion
    if (!value) throw new CliError(translate('flagMissing', { flag, message }))

    try {
      return await accept(value)
    } catch (error) {
      throw error instanceof CliError ? new CliError(`${flag}: ${error.message}`) : error
    }
  }

  return {
    ask,
    askSecret: ask,
    choose: async (_message, [first]) => first.value,
    confirmChanges: async () => {},
    confirmTrust: (_message, refusal) => Promise.reject(new CliError(refusal)),
    waitForPerson: (_message, refusal) => Promise.reject(new CliError(refusal)),
    info: print,
    link: print,
    success: (text) => print(`✓ ${text}`),
    warn: (text) => print(`! ${text}`),
    finish: print,
  }
}
