/** Prompts and progress output of the acceptance test. Everything goes to stderr, so stdout only has the report. */
import { confirm, password, text } from '@clack/prompts'
import { CliError } from '../../src/app/cli-error.ts'
import { ConfigFaults } from '../../src/config.ts'
import { createTranslate, type Language } from '../../src/core/language.ts'
import { texts } from './texts.ts'
import { StepFailure } from './verdict.ts'

export type Terminal = ReturnType<typeof openTerminal>

export function openTerminal(language: Language) {
  const words = texts[language]
  const translate = createTranslate(words.says)
  const output = process.stderr
  const print = (line: string): void => console.error(line)
  let lastProgress = ''

  /**
   * Shows a prompt and returns the answer. Throws if there is no TTY, or if the user cancels, declines or enters
   * nothing.
   * @param flag the option or variable to suggest instead when there is no TTY
   */
  async function requireAnswer<T>(message: string, flag: string, prompt: () => Promise<T | symbol>): Promise<T> {
    if (!process.stdin.isTTY) throw new CliError(translate('noTerminal', { message, flag }))

    const answer = await prompt()
    if (!answer || typeof answer === 'symbol') throw new CliError(translate('declined'))
    return answer
  }

  return {
    words,
    translate,
    print,
    ask: (message: string, flag: string) => requireAnswer<string>(message, flag, () => text({ message, output })),
    askSecret: (message: string, flag: string) =>
      requireAnswer<string>(message, flag, () => password({ message, output })),
    confirm: (message: string, flag: string) =>
      requireAnswer(message, flag, () => confirm({ message, output, initialValue: false, active: translate('yes') })),

    /** Prints an indented progress line, unless it is the same as the previous one. */
    showProgress(line: string): void {
      if (line !== lastProgress) print(`    ${line}`)
      lastProgress = line
    },

    printError(error: unknown): void {
      if (error instanceof StepFailure) print(`${error.message}\n${error.detail}`.trim())
      else if (error instanceof CliError || error instanceof ConfigFaults) print(error.message)
      else console.error(error)
    },
  }
}
