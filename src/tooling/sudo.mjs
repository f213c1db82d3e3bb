/**
 * Decides whether a package may be installed with `sudo`.
 *
 * Many machines let `sudo` through without a password, so `npm test` could change the system without its user noticing. On a
 * terminal the user is therefore asked before `sudo` is called at all. In CI or a pipe nobody can answer, so there `sudo` is
 * used only if it needs no password.
 */
import { spawnSync } from 'node:child_process'
import { createInterface } from 'node:readline'

const yes = /^(?:y|yes|s|sí|si)$/i

/**
 * @param {string} sudo the path of the program
 * @param {string} question
 * @param {{ stdin: NodeJS.ReadStream, stderr: NodeJS.WriteStream }} streams
 * @returns {Promise<boolean>} whether `sudo -n` may be used, and will work
 */
export async function requestSudo(sudo, question, { stdin, stderr } = process) {
  const isTerminal = stdin.isTTY && stderr.isTTY
  if (!isTerminal) return spawnSync(sudo, ['-n', 'true'], { stdio: 'ignore' }).status === 0

  const answer = await ask(`${question} [y/N] `, stdin, stderr)
  if (!yes.test(answer.trim())) return false

  // If sudo wants a password, it asks now and remembers it for the installation, whose output is hidden.
  return spawnSync(sudo, ['true'], { stdio: 'inherit' }).status === 0
}

/**
 * Ctrl-D gives an empty answer.
 * @param {string} question
 * @param {NodeJS.ReadStream} input
 * @param {NodeJS.WriteStream} output
 * @returns {Promise<string>}
 */
function ask(question, input, output) {
  // The terminal keeps its own line editing, so that Ctrl-C ends the whole command as usual.
  const lines = createInterface({ input, output, terminal: false })
  return new Promise((resolve) => {
    lines.once('close', () => resolve(''))
    lines.question(question, (answer) => {
      resolve(answer)
      lines.close()
    })
  })
}
