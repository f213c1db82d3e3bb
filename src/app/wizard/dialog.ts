/**
 * Defines `Dialog`, through which the steps of the `quorum setup` wizard ask their questions, and implements its
 * non-interactive version.
 *
 * Every question has a flag that answers it, so the same steps work for a user and for a script. A step passes a
 * function that validates the answer. In a terminal, an invalid answer makes us ask again (see `terminal-dialog.ts`).
 * In a script, it aborts the setup.
 */
import { CliError } from '../cli-error.ts'
import type { WizardTranslate } from './texts.ts'

export interface Prompt {
  message: string
  /** The command-line flag that answers this question. */
  flag: string
  /** An answer to try before asking the user, such as the flag's value. */
  answer?: string | undefined
  /** The default, which is used if the user just presses Enter or if there is no terminal. */
  suggestion?: string | undefined
  /** Whether an empty answer is valid. */
  isOptional?: boolean
}

export interface PromptChoice<T extends string> {
  value: T
  label: string
}

/**
 * Validates an answer and returns the value that it stands for.
 *
 * @throws CliError that says what is wrong and what to do next
 */
export type Accept<T> = (answer: string) => Promise<T>

/** How the wizard's steps interact with the user: either through prompts in a terminal, or through flags alone. */
export interface Dialog {
  ask<T>(question: Prompt, accept: Accept<T>): Promise<T>
  askSecret<T>(question: Prompt, accept: Accept<T>): Promise<T>
  /** Asks the user to pick one of the choices. The first is the default. */
  choose<T extends string>(message: string, choices: readonly [PromptChoice<T>, ...PromptChoice<T>[]]): Promise<T>
  /** Asks for confirmation before making changes. The non-interactive dialog skips this question. */
  confirmChanges(message: string): Promise<void>
  /**
   * Asks the user to verify something that we can't. The default is no. Without a terminal, it fails with `refusal`.
   */
  confirmTrust(message: string, refusal: string): Promise<void>
  /** Waits while the user does something elsewhere. Without a terminal, it fails with `refusal`. */
  waitForPerson(message: string, refusal: string): Promise<void>
  info(text: string): void
  /** Prints a link or other long line without wrapping it, so that it can be clicked or copied. */
  link(url: string): void
  success(text: string): void
  warn(text: string): void
  finish(text: string): void
}

/** Creates a dialog that never prompts. A missing or invalid answer throws an error that says which flag to use. */
export function createFlagDialog(translate: WizardTranslate, print: (text: string) => void): Dialog {
  async function ask<T>({ message, flag, answer, suggestion, isOptional }: Prompt, accept: Accept<T>): Promise<T> {
    const value = answer || suggestion || ''
    if (!value && !isOptional) throw new CliError(translate('flagMissing', { flag, message }))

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
