/**
 * Decides whether we may install a package with `sudo`.
 *
 * Many machines allow `sudo` without a password, so `npm test` could change the system without the user noticing. In a
 * terminal, we therefore ask before calling `sudo` at all. In CI or a pipe nobody can answer, so there we use `sudo`
 * only if it doesn't need a password.
 */
import { spawnSync } from 'node:child_process'
import { createInterface } from 'node:readline'

/** Matches "yes" in English or Spanish. */
const yesPattern = /^(?:y|yes|s|sí|si)$/i

/**
 * @param {string} sudo the path of the `sudo` executable
 * @param {string} question
 * @param {{ stdin: NodeJS.ReadStream, stderr: NodeJS.WriteStream }} streams
 * @returns {Promise<boolean>} whether we may use `sudo -n`, and it will work
 */
export async function requestSudo(sudo, question, { stdin, stderr } = process) {
  const isTerminal = stdin.isTTY && stderr.isTTY
  if (!isTerminal) return spawnSync(sudo, ['-n', 'true'], { stdio: 'ignore' }).status === 0

  const answer = await ask(`${question} [y/N] `, stdin, stderr)
  if (!yesPattern.test(answer.trim())) return false

  // Let `sudo` ask for its password now. It remembers it for the installation, whose output is hidden.
  return spawnSync(sudo, ['true'], { stdio: 'inherit' }).status === 0
}

/**
 * Prompts for one line of input. Ctrl-D results in an empty answer.
 * @param {string} question
 * @param {NodeJS.ReadStream} input
 * @param {NodeJS.WriteStream} output
 * @returns {Promise<string>}
 */
function ask(question, input, output) {
  // Leave line editing to the terminal, so that Ctrl-C stops the whole command as usual.
  const lines = createInterface({ input, output, terminal: false })
  return new Promise((resolve) => {
    lines.once('close', () => resolve(''))
    lines.question(question, (answer) => {
      resolve(answer)
      lines.close()
    })
  })
}
