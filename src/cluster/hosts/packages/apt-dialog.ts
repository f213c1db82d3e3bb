/**
 * Drives apt in a terminal on a node while Proxmox's `pveupgrade` or `pveceph install` runs it, and detects the result.
 *
 * The terminal provides no exit code, and its Proxmox task ends with OK whatever happened. So we recognize the result
 * by matching the output against the patterns below.
 *
 * We answer only one prompt, apt's "Do you want to continue? [Y/n]", and say yes unless apt would remove packages. Any
 * other question, such as whether to replace a configuration file, needs a human, so we give up with the result
 * `question`.
 */
import { redact } from '../../../core/redact.ts'
import type { Terminal } from '../../../proxmox/calls/terminal.ts'

export interface AptResult {
  /**
   * How it ended. `locked`: another process holds dpkg's lock. `removal`: we declined. `stalled`: no output for too
   * long.
   */
  end: 'finished' | 'failed' | 'locked' | 'question' | 'removal' | 'stalled' | 'disconnected'
  lastLines: string[]
}

const confirmationPrompt = /continue\? \[Y\/n\] $/i
/** Matches a nonzero count in apt's summary: `2 to remove` or `Removing: 2`. */
const removalSummary = /\b[1-9]\d* to remove\b|\bRemoving: [1-9]/
/** The line that `pveupgrade` prints when it's done. */
const upgradeEnd = /^starting shell/m
/**
 * `pveceph install` prints errors from refreshing the package lists but continues, so only its final line is reliable.
 */
const cephSuccess = /^installed ceph .*successfully/im
const cephFailure = /^apt failed during ceph installation/m
const lockError = /^(?:E|Error): Could not get lock \/var\/lib\/dpkg\//m
/**
 * Matches apt and dpkg errors, since `pveupgrade` prints "Your System is up-to-date" even after a package script fails.
 */
const errorLine =
  /^(?:E: |Error: (?:Sub-process|Could not|Unable to|dpkg)|dpkg: error|apt failed|Your package database is out)/m
/**
 * Matches the prompts of dpkg, of debconf (text or dialog) and of the pager that shows a package's news. Examples are
 * output that ends in `? `, `[yes/no]` or `(END)`, or that contains an `<Ok>` button.
 */
const questionPrompt = /(?:\? |[[(]y(?:es)?\/no?[\])]:? ?|\(END\)|\(press q to quit\)|\n:)$|<(?:Ok|Yes)>/i

/** How long output that looks like a prompt must be followed by silence before we treat it as a question. */
const questionAfterMs = 3000
/** How long we tolerate no output at all. Building kernel modules prints nothing for many minutes. */
const stalledAfterMs = 30 * 60_000
/** The timing and the attempt limit of `waitForProgramEnd`. */
const probeIntervalMs = 1000
const echoTimeoutMs = 3000
const maxProbeCount = 120
const auditTimeoutMs = 60_000
const shownLineCount = 12
const shownLineLength = 200

/**
 * Confirms apt's package list unless it would remove packages, and waits for the end. Answers no other question.
 * @param signal aborts before the confirmation. It's ignored once we have confirmed.
 */
export async function followApt(terminal: Terminal, signal: AbortSignal): Promise<AptResult> {
  const buildResult = (end: AptResult['end']): AptResult => ({ end, lastLines: extractLastLines(terminal.output) })
  let hasConfirmed = false
  let looksLikePrompt = false

  for (;;) {
    const event = await terminal.waitForOutput(looksLikePrompt ? questionAfterMs : stalledAfterMs)
    if (event === 'timeout') return buildResult(looksLikePrompt ? 'question' : 'stalled')

    const { output } = terminal
    if (cephSuccess.test(output)) {
      await waitForProgramEnd(terminal)
      return buildResult('finished')
    }

    const failure = lockError.test(output) ? 'locked' : 'failed'
    if (cephFailure.test(output)) return buildResult(failure)

    // Ignore errors before this line of `pveceph install`, which come from refreshing the package lists.
    const installOutput = output.split(/^start installation$/m).at(-1)!
    const hasError = errorLine.test(installOutput)
    if (upgradeEnd.test(output)) return buildResult(hasError ? failure : 'finished')
    if (event === 'closed') return buildResult(hasError ? failure : 'disconnected')

    // apt is still running. Note whether it seems to wait for input, and answer its confirmation prompt once.
    looksLikePrompt = questionPrompt.test(output)
    if (hasConfirmed || !confirmationPrompt.test(output)) continue
    if (removalSummary.test(output)) {
      terminal.typeLine('n')
      return buildResult('removal')
    }

    signal.throwIfAborted()
    terminal.typeLine('y')
    hasConfirmed = true
    looksLikePrompt = false
  }
}

/**
 * Waits for `pveceph install` to exit. It reloads the API after printing its last line, and closing the terminal would
 * interrupt that. Proxmox may keep the connection open after the exit, so we type empty lines, which the terminal only
 * echoes while the program is running.
 */
async function waitForProgramEnd(terminal: Terminal): Promise<void> {
  for (let count = 0; count < maxProbeCount; count++) {
    const event = await terminal.waitForOutput(probeIntervalMs)
    if (event === 'closed') return
    if (event === 'output') continue

    terminal.typeLine('')
    if ((await terminal.waitForOutput(echoTimeoutMs)) !== 'output') return
  }
}

/**
 * Returns who holds dpkg's lock according to apt's output, such as `apt-get, PID 1452`, or `undefined` if not locked.
 */
export function findLockHolder(lines: readonly string[]): string | undefined {
  const lockLine = lines.find((line) => lockError.test(line))
  if (lockLine === undefined) return undefined

  // Matches `held by process 1452 (apt-get)`, in which the name is optional.
  const [, pid, name = 'apt'] = /held by process (\d+)(?: \(([\w.-]+)\))?/.exec(lockLine) ?? []
  return pid === undefined ? name : `${name}, PID ${pid}`
}

/**
 * Checks in a root shell whether apt is locked and whether any packages are half installed.
 * @returns the error lines of apt and dpkg (empty if all is well), or `undefined` if the shell doesn't respond
 */
export async function auditPackages(terminal: Terminal): Promise<string[] | undefined> {
  // Wait for the first output, because anything typed before the shell has started can be lost.
  while (terminal.output.trim() === '') {
    if ((await terminal.waitForOutput(auditTimeoutMs)) !== 'output') return undefined
  }

  terminal.clear()
  terminal.typeLine('echo AUDIT; LC_ALL=C apt-get -qq check && dpkg --audit; echo DONE')

  while ((await terminal.waitForOutput(auditTimeoutMs)) === 'output') {
    // Take the output between our two markers, and drop apt's warnings (`W:`) and notices (`N:`).
    const report = /AUDIT\n(.*)^DONE\n/ms.exec(terminal.output)?.[1]
    if (report !== undefined) return extractLastLines(report).filter((line) => !/^[WN]: /.test(line))
  }
  return undefined
}

/**
 * Returns the last lines of apt's output, redacted. Drops what `pveupgrade` prints after it, which always claims
 * success.
 */
function extractLastLines(output: string): string[] {
  const [aptOutput = ''] = output.split(/^(?:Your System is up-to-date|starting shell)/m)
  const lines = aptOutput.split('\n').filter((line) => line.trim() !== '')
  return lines.slice(-shownLineCount).map((line) => redact(line).slice(0, shownLineLength))
}
