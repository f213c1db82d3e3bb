/**
 * Follows apt in a terminal on a node, while Proxmox's `pveupgrade` or `pveceph install` runs it.
 *
 * The terminal gives no exit code, and its Proxmox task ends with OK whatever happened. So the result is recognized in
 * the output, by the patterns below.
 *
 * Only one prompt is answered: apt's "Do you want to continue? [Y/n]", with yes unless it would remove packages. Any
 * other question, such as whether to replace a configuration file, needs a person and ends the dialog as `question`.
 */
import { redact } from '../../../core/redact.ts'
import type { Terminal } from '../../../proxmox/calls/terminal.ts'

export interface AptResult {
  end: 'finished' | 'failed' | 'locked' | 'question' | 'removal' | 'stalled' | 'disconnected'
  lastLines: string[]
}

const confirmationPrompt = /continue\? \[Y\/n\] $/i
const removalSummary = /\b[1-9]\d* to remove\b|\bRemoving: [1-9]/
const upgradeEnd = /^starting shell/m
/** `pveceph install` prints the errors of its refresh and goes on, so only its own closing line counts. */
const cephSuccess = /^installed ceph .*successfully/im
const cephFailure = /^apt failed during ceph installation/m
const lockError = /^(?:E|Error): Could not get lock \/var\/lib\/dpkg\//m
/** `pveupgrade` prints "Your System is up-to-date" even after a package's script has failed. */
const errorLine =
  /^(?:E: |Error: (?:Sub-process|Could not|Unable to|dpkg)|dpkg: error|apt failed|Your package database is out)/m
/** The prompts of dpkg, of debconf with and without a dialog, and of the pager that shows a package's news. */
const questionPrompt = /(?:\? |[[(]y(?:es)?\/no?[\])]:? ?|\(END\)|\(press q to quit\)|\n:)$|<(?:Ok|Yes)>/i

/** Output that only looks like a question is followed by more within this time. */
const questionAfterMs = 3000
/** Building kernel modules prints nothing for many minutes. */
const stalledAfterMs = 30 * 60_000
const probeIntervalMs = 1000
const echoTimeoutMs = 3000
const maxProbeCount = 120
const auditTimeoutMs = 60_000
const shownLineCount = 12
const shownLineLength = 200

/**
 * Confirms apt's list of packages unless it removes some, and waits for the end. It answers no other question.
 * @param signal is ignored once apt has been confirmed
 */
export async function followApt(terminal: Terminal, signal: AbortSignal): Promise<AptResult> {
  const buildResult = (end: AptResult['end']): AptResult => ({ end, lastLines: extractLastLines(terminal.output) })
  let hasConfirmed = false
  let isAsking = false

  for (;;) {
    const event = await terminal.waitForOutput(isAsking ? questionAfterMs : stalledAfterMs)
    if (event === 'timeout') return buildResult(isAsking ? 'question' : 'stalled')

    const { output } = terminal
    if (cephSuccess.test(output)) {
      await waitForProgramEnd(terminal)
      return buildResult('finished')
    }

    const failure = lockError.test(output) ? 'locked' : 'failed'
    if (cephFailure.test(output)) return buildResult(failure)

    // Errors before this line of `pveceph install` come from its refresh of the package lists, and do not count.
    const installOutput = output.split(/^start installation$/m).at(-1)!
    const hasError = errorLine.test(installOutput)
    if (upgradeEnd.test(output)) return buildResult(hasError ? failure : 'finished')
    if (event === 'closed') return buildResult(hasError ? failure : 'disconnected')

    isAsking = questionPrompt.test(output)
    if (hasConfirmed || !confirmationPrompt.test(output)) continue
    if (removalSummary.test(output)) {
      terminal.typeLine('n')
      return buildResult('removal')
    }

    signal.throwIfAborted()
    terminal.typeLine('y')
    hasConfirmed = true
    isAsking = false
  }
}

/**
 * `pveceph install` reloads the API after its last line, and closing the terminal would hang that up. Proxmox may leave the
 * connection open after the end, but only the terminal of a running program echoes an empty line.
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

/** The process that holds the lock of dpkg according to apt's complaints, such as `apt-get, PID 1452`. */
export function findLockHolder(lines: readonly string[]): string | undefined {
  const lockLine = lines.find((line) => lockError.test(line))
  if (lockLine === undefined) return undefined

  const [, pid, name = 'apt'] = /held by process (\d+)(?: \(([\w.-]+)\))?/.exec(lockLine) ?? []
  return pid === undefined ? name : `${name}, PID ${pid}`
}

/**
 * Asks a root shell for apt's lock and for unfinished packages.
 * @returns the complaints of apt and dpkg, or undefined if the shell does not answer
 */
export async function auditPackages(terminal: Terminal): Promise<string[] | undefined> {
  // What is typed before the shell has started can be lost.
  while (terminal.output.trim() === '') {
    if ((await terminal.waitForOutput(auditTimeoutMs)) !== 'output') return undefined
  }

  terminal.clear()
  terminal.typeLine('echo AUDIT; LC_ALL=C apt-get -qq check && dpkg --audit; echo DONE')

  while ((await terminal.waitForOutput(auditTimeoutMs)) === 'output') {
    const report = /AUDIT\n(.*)^DONE\n/ms.exec(terminal.output)?.[1]
    if (report !== undefined) return extractLastLines(report).filter((line) => !/^[WN]: /.test(line))
  }
  return undefined
}

/** Leaves out what `pveupgrade` prints after apt, because it claims success in any case. */
function extractLastLines(output: string): string[] {
  const [aptOutput = ''] = output.split(/^(?:Your System is up-to-date|starting shell)/m)
  const lines = aptOutput.split('\n').filter((line) => line.trim() !== '')
  return lines.slice(-shownLineCount).map((line) => redact(line).slice(0, shownLineLength))
}
