/**
 * Installs packages on a node as a step of a job. Proxmox has no API call for this, so there are two ways:
 *
 * - `installAsRoot` runs the program in root's web terminal.
 * - `installByPaste` shows shell commands for a user to paste, and waits for the result.
 *
 * Unlike a task, a terminal can't be found again after a crash, and apt keeps running when its terminal is closed. So a
 * job that resumes first opens a shell and waits until the package lock is free. It only runs the program again if
 * nothing is half installed and the packages are still missing. With pasted commands, a crash just repeats the message
 * and the wait.
 */
import { createErrorFactory, UserError } from '../../../core/errors.ts'
import { interpolate } from '../../../core/language.ts'
import { bestEffort } from '../../../core/observed.ts'
import type { Permission } from '../../../core/permissions.ts'
import type { RunContext, WorkerStrings } from '../../../core/worker.ts'
import type { Terminal, TerminalProgram } from '../../../proxmox/calls/terminal.ts'
import { askToPaste } from '../paste.ts'
import { logInAsRoot, type RootClient, readRootPassword } from '../root-login.ts'
import { auditPackages, findLockHolder, followApt } from './apt-dialog.ts'
import { aptStateTexts, installErrors } from './texts.ts'

export const terminalPermission: Permission = { rootOnly: 'POST /nodes/{node}/termproxy cmd' }

/** The context of a worker that declares a step `install` and uses it for nothing else. */
export type InstallContext = Omit<
  RunContext<unknown, Omit<WorkerStrings, 'steps'> & { steps: { install: string } }>,
  'translate'
>

export interface PackageInstall {
  node: string
  /** The number of this installation within its job, starting at 1. */
  iteration: number
  program: TerminalProgram
  /** The shell commands that do the same as `program`, for a user to paste. */
  lines: string[]
  /** The chat command with which the user can continue after a failure. */
  retryLine: string
  /** Queries the cluster and returns whether the packages are installed. */
  isDone(): Promise<boolean>
  /** If defined, replaces `isDone` for the final check after the program has succeeded in root's terminal. */
  hasEndedWell?(): Promise<boolean>
}

const installError = createErrorFactory(installErrors.en)

const checkIntervalMs = 3000
const installTimeoutMs = 3600_000
/**
 * How long a resumed job waits for the apt that it started before a crash. There has to be a limit, because other jobs
 * are waiting and an apt that has asked a question never exits.
 */
const ownAptTimeoutMs = 15 * 60_000
/** How long we wait for an apt that this job didn't start. */
const otherAptTimeoutMs = 30_000
/** How long we wait for the cluster to show the result. The API restarts after an installation. */
const resultTimeoutMs = 60_000

/**
 * Shows the commands to paste, and returns once the cluster shows that the packages are installed.
 * @throws UserError `packages-not-installed` after an hour
 */
export async function installByPaste(context: InstallContext, installation: PackageInstall): Promise<void> {
  const { node, lines, iteration } = installation
  // Post a separate message per node, because editing an existing one wouldn't notify anyone.
  const postInThread: InstallContext['postInThread'] = (name, message) =>
    context.postInThread(`${name}-${node}`, message)
  const wait = (): Promise<void> => requireDone(context, installation, installTimeoutMs)
  await context.step.run(
    'install',
    () => askToPaste({ postInThread, strings: context.strings }, { node, lines, timeoutMs: installTimeoutMs }, wait),
    iteration,
  )
}

/**
 * Runs the program in root's terminal and verifies the result. After a crash, it only runs the program again if apt is
 * no longer running, has left nothing unfinished and hasn't installed the packages.
 * @throws UserError with a code from `installErrors`
 */
export async function installAsRoot(context: InstallContext, installation: PackageInstall): Promise<void> {
  const { node, program, iteration, isDone, hasEndedWell = isDone } = installation

  // Each installation stores three results under the step `install`: the whole installation, the terminal call, and a
  // marker that we got this far. These formulas keep the iteration numbers of different installations distinct.
  const iterations = { whole: 2 * iteration - 1, call: 2 * iteration, firstVisit: -iteration }

  async function install(): Promise<void> {
    // A stored step isn't run again, so `noteFirstVisit` only shortens the timeout the first time. After a crash we
    // keep the long timeout, because a running apt is then probably our own.
    let aptTimeoutMs = ownAptTimeoutMs
    const noteFirstVisit = async (): Promise<void> => {
      aptTimeoutMs = otherAptTimeoutMs
    }
    await context.step.run('install', noteFirstVisit, iterations.firstVisit)
    // `mayHaveSentWrite` means that an earlier attempt of this job may have changed something, so apt may still be
    // running.
    if (context.job.mayHaveSentWrite) await requireAptFinished(context, installation, aptTimeoutMs)

    // `step.change` skips `send` if `isDone` already finds the packages installed.
    const send = (): Promise<void> => runProgram(context, installation)
    await context.step.change(
      'install',
      { call: `POST /nodes/${node}/termproxy`, id: program.command, isDone, send },
      iterations.call,
    )
    await requireDone(context, { ...installation, isDone: hasEndedWell }, resultTimeoutMs)
  }

  await context.step.run('install', install, iterations.whole)
}

/**
 * Runs the program and throws unless it succeeds. Once we have confirmed apt's prompt, even a cancelled job waits for
 * it to finish, because closing the terminal would interrupt dpkg.
 */
async function runProgram(context: InstallContext, { node, program, retryLine }: PackageInstall): Promise<void> {
  await withRootClient(context, node, async (root) => {
    const { end, lastLines } = await withTerminal(root, node, program, async (terminal) => {
      const result = await followApt(terminal, context.signal)
      requireSocket(terminal, { node, retryLine })
      return result
    })
    if (end === 'finished') return

    if (end === 'locked') await showRunningApt(context, node, lastLines)
    if (end === 'question' || end === 'stalled' || end === 'disconnected') {
      // apt ignores the hangup while dpkg runs, so both may outlive their terminal. Check that in a new shell.
      const report = await bestEffort(
        withTerminal(root, node, { command: 'login' }, auditPackages),
        'the card then says that the update may still run',
      )
      await showRunningApt(context, node, report)
    }
    throw installError(`apt-${end}`, { node, retryLine }, { raw: lastLines.join('\n') })
  })
}

/**
 * Adds a field to the job's chat message that says which process, if any, holds dpkg's lock. Works for a cancelled job
 * too.
 * @param report apt's error lines, or `undefined` if we couldn't get them
 */
async function showRunningApt(
  { job, addCardFields }: InstallContext,
  node: string,
  report: readonly string[] | undefined,
): Promise<void> {
  const texts = aptStateTexts[job.language]
  const holder = findLockHolder(report ?? [])
  let text = holder === undefined ? texts.ended : interpolate(texts.running, { holder })
  if (report === undefined) text = texts.unknown

  await addCardFields([{ name: interpolate(texts.name, { node }), value: text }])
}

/**
 * Waits until apt is no longer running on the node. This needs a shell, because the API drops a package from its list
 * of updates as soon as it's unpacked.
 * @throws UserError `apt-locked` if apt keeps running, or `apt-unfinished` if a package isn't configured
 */
export async function requireAptFinished(
  context: InstallContext,
  { node, retryLine }: PackageInstall,
  timeoutMs = otherAptTimeoutMs,
): Promise<void> {
  let report: string[] = []
  let wasLocked = false

  async function checkUnlocked(terminal: Terminal): Promise<true | undefined> {
    const lines = await auditPackages(terminal)
    requireSocket(terminal, { node, retryLine })
    if (!lines) throw installError('apt-disconnected', { node, retryLine })
    report = lines

    const isLocked = findLockHolder(lines) !== undefined
    if (isLocked !== wasLocked) await showRunningApt(context, node, lines)
    wasLocked = isLocked
    return isLocked ? undefined : true
  }

  const isUnlocked = await withRootClient(context, node, (root) =>
    withTerminal(root, node, { command: 'login' }, (terminal) =>
      context.pollUntil(() => checkUnlocked(terminal), {
        intervalMs: checkIntervalMs,
        timeoutMs,
        // Keep waiting even if the job is cancelled.
        outlastsCancel: true,
      }),
    ),
  )

  const raw = report.join('\n')
  if (!isUnlocked) throw installError('apt-locked', { node, retryLine }, { raw })
  if (report.length > 0) throw installError('apt-unfinished', { node, retryLine }, { raw })
}

/** Throws if the terminal's WebSocket never opened, in which case the program hasn't started. */
function requireSocket({ hasNoSocket }: Terminal, values: Pick<PackageInstall, 'node' | 'retryLine'>): void {
  if (hasNoSocket) throw new UserError('no-websocket', { ...values })
}

async function withRootClient<T>(
  context: InstallContext,
  node: string,
  use: (root: RootClient) => Promise<T>,
): Promise<T> {
  const loginTarget = { host: node, cluster: context.job.cluster }
  const root = await logInAsRoot(context.root, loginTarget, await readRootPassword(context, 'install', loginTarget))
  return use(root).finally(() => root.close())
}

async function withTerminal<T>(
  root: RootClient,
  node: string,
  program: TerminalProgram,
  use: (terminal: Terminal) => Promise<T>,
): Promise<T> {
  const terminal = await root.openTerminal(node, program)
  return use(terminal).finally(() => terminal.close())
}

/** Polls `isDone` until it's true, and throws `packages-not-installed` after the timeout. */
async function requireDone(
  { pollUntil }: InstallContext,
  installation: PackageInstall,
  timeoutMs: number,
): Promise<void> {
  const { node, isDone, retryLine } = installation

  async function checkDone(): Promise<true | undefined> {
    try {
      return (await isDone()) || undefined
    } catch (error) {
      if (error instanceof UserError) throw error
      // Ignore other errors and keep polling, because installing packages restarts the API.
      return undefined
    }
  }

  if (!(await pollUntil(checkDone, { intervalMs: checkIntervalMs, timeoutMs })))
    throw installError('packages-not-installed', { node, retryLine })
}
