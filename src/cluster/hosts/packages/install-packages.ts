/**
 * Installs packages on a node as a job step. Proxmox has no API call for that, so the job either runs the program in
 * root's web terminal, or shows shell lines for a person to paste and waits for their result.
 *
 * A terminal cannot be found again like a task, and apt goes on when its terminal is closed. So a job that resumes
 * after a crash first opens a shell and waits until the package lock is free. It runs the program again only if nothing
 * is half installed and the packages are still missing. With pasted lines, a crash only repeats the message and the
 * wait.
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

/** The worker has a step `install`, which it uses for nothing else. */
export type InstallContext = Omit<
  RunContext<unknown, Omit<WorkerStrings, 'steps'> & { steps: { install: string } }>,
  'translate'
>

export interface PackageInstall {
  node: string
  /** Counts the installations of one job, from 1. */
  iteration: number
  program: TerminalProgram
  /** The shell lines that do the same as `program`, for a person to paste. */
  lines: string[]
  /** The chat command that continues after a failure. */
  retryLine: string
  /** Reads from the cluster whether the packages are installed. */
  isDone(): Promise<boolean>
  /** Takes the place of `isDone` once the program has ended well in root's terminal. */
  hasEndedWell?(): Promise<boolean>
}

const installError = createErrorFactory(installErrors.en)

const checkIntervalMs = 3000
const installTimeoutMs = 3600_000
/** The wait is limited, because other jobs wait meanwhile and an apt that has asked a question never ends. */
const ownAptTimeoutMs = 15 * 60_000
const otherAptTimeoutMs = 30_000
/** The API restarts after an installation. */
const resultTimeoutMs = 60_000

/**
 * Shows the lines to paste, and returns when the cluster shows the result.
 * @throws UserError `packages-not-installed` after an hour
 */
export async function installByPaste(context: InstallContext, installation: PackageInstall): Promise<void> {
  const { node, lines, iteration } = installation
  // Each node gets a message of its own, because an edited one notifies nobody.
  const postInThread: InstallContext['postInThread'] = (name, message) =>
    context.postInThread(`${name}-${node}`, message)
  const wait = (): Promise<void> => requireDone(context, installation, installTimeoutMs)
  await context.runStep(
    'install',
    () => askToPaste({ postInThread, strings: context.strings }, node, lines, wait),
    iteration,
  )
}

/**
 * Runs the program in root's terminal and reads the result back. After a crash it is run again only if the node shows that
 * apt does not run, has left nothing unfinished, and has not installed the packages.
 * @throws UserError with a code of `installErrors`
 */
export async function installAsRoot(context: InstallContext, installation: PackageInstall): Promise<void> {
  const { node, program, iteration, isDone, hasEndedWell = isDone } = installation

  // The step `install` stores three results for each installation, under these numbers.
  const iterations = { whole: 2 * iteration - 1, call: 2 * iteration, firstVisit: -iteration }

  async function install(): Promise<void> {
    // Only a job that comes here again after a crash can meet its own apt, which is probably still at work.
    let aptTimeoutMs = ownAptTimeoutMs
    const noteFirstVisit = async (): Promise<void> => {
      aptTimeoutMs = otherAptTimeoutMs
    }
    await context.runStep('install', noteFirstVisit, iterations.firstVisit)
    if (context.job.mayHaveActed) await requireAptFinished(context, installation, aptTimeoutMs)

    const send = (): Promise<void> => runProgram(context, installation)
    await context.applyOnce(
      'install',
      { call: `POST /nodes/${node}/termproxy`, id: program.command, isDone, send },
      iterations.call,
    )
    await requireDone(context, { ...installation, isDone: hasEndedWell }, resultTimeoutMs)
  }

  await context.runStep('install', install, iterations.whole)
}

/** Once apt is confirmed, a cancelled job waits for its end too, because closing the terminal would interrupt dpkg. */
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
      // apt ignores the hangup while dpkg runs, so both outlive their terminal.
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
 * Says on the card which process holds the lock of dpkg, also if the job has been cancelled meanwhile.
 * @param report the complaints of apt, or undefined if it could not be asked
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
 * Waits until apt no longer runs on the node. The API cannot tell: a package leaves its list of updates when it is unpacked.
 * @throws UserError `apt-locked` if it keeps running, `apt-unfinished` if a package is not configured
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
        outlastsCancel: true,
      }),
    ),
  )

  const raw = report.join('\n')
  if (!isUnlocked) throw installError('apt-locked', { node, retryLine }, { raw })
  if (report.length > 0) throw installError('apt-unfinished', { node, retryLine }, { raw })
}

function requireSocket({ hasNoSocket }: Terminal, values: Pick<PackageInstall, 'node' | 'retryLine'>): void {
  if (hasNoSocket) throw new UserError('no-websocket', { ...values }).withCode('apt-disconnected')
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
      // Packages restart the API while they are installed.
      return undefined
    }
  }

  if (!(await pollUntil(checkDone, { intervalMs: checkIntervalMs, timeoutMs })))
    throw installError('packages-not-installed', { node, retryLine })
}
