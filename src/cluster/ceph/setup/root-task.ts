/**
 * Runs a job step that Proxmox allows only for root@pam and never for an API token: wiping a disk, or creating or
 * destroying a Ceph OSD.
 *
 * If the job has root access (`hasRoot`), it logs in and starts the task. Otherwise it posts a shell command in its
 * chat thread for the user to paste. In both cases, the step only finishes once the cluster shows the result.
 *
 * After a crash, the unfinished step runs again. As root, the job logs in again and finds its task instead of starting
 * a second one. Without root, it edits the same chat message and continues waiting.
 */
import { UserError } from '../../../core/errors.ts'
import { interpolate } from '../../../core/language.ts'
import { logInAsRoot, type RootClient, readRootPassword } from '../../hosts/root-login.ts'
import { type StepContext, startTimeoutMs, waitForCeph } from './wait.ts'

/** A change that the user makes by pasting `shellLine` into a shell on `node`. */
export interface PastedTask<Step extends string> {
  step: Step
  iteration: number
  node: string
  shellLine: string
  /** Throws if the change is no longer safe. */
  check(): Promise<unknown>
  /** Returns whether the cluster shows the finished result. */
  isDone(): Promise<boolean>
  /**
   * Returns whether the cluster shows that the command was run, even if the result isn't complete yet. If this throws a
   * `UserError`, the command is removed from the chat.
   */
  hasBegun(): Promise<boolean>
}

export interface RootTask<Step extends string> extends PastedTask<Step> {
  /** The type and ID of the Proxmox task, as they appear in its UPID. */
  type: string
  id: string
  /** Starts the task and returns its UPID. */
  send(root: RootClient): Promise<string>
}

const pasteTimeoutMs = 24 * 3600_000

/**
 * Runs the task as root@pam if the job has root access, and otherwise asks the user to paste the command.
 * @throws UserError `ceph-no-result` if the cluster doesn't show the result in time
 */
export function runRootTask<Step extends string>(context: StepContext<Step>, task: RootTask<Step>): Promise<void> {
  if (!context.payload.hasRoot) return runPastedTask(context, task)
  return runAsStep(context, task, () => runAsRoot(context, task))
}

/** Asks the user to paste the command. Call this directly for changes that Proxmox has no API call for. */
export const runPastedTask = <Step extends string>(context: StepContext<Step>, task: PastedTask<Step>): Promise<void> =>
  runAsStep(context, task, () => runByPaste(context, task))

async function runAsStep<Step extends string>(
  context: StepContext<Step>,
  task: PastedTask<Step>,
  run: () => Promise<void>,
): Promise<void> {
  async function runAndVerify(): Promise<void> {
    await run()
    if (await waitForCeph(context, startTimeoutMs, task.isDone)) return
    throw new UserError('ceph-no-result', { node: task.node, action: task.shellLine })
  }
  await context.step.run(task.step, runAndVerify, task.iteration)
}

async function runAsRoot<Step extends string>(context: StepContext<Step>, task: RootTask<Step>): Promise<void> {
  const { step: stepName, iteration, node, type, id } = task
  const loginTarget = { host: node, cluster: context.job.cluster }
  const root = await logInAsRoot(context.root, loginTarget, await readRootPassword(context, stepName, loginTarget))

  async function send(): Promise<string> {
    await task.check()
    return task.send(root)
  }

  try {
    await context.step.task(stepName, { node, types: [type], id, by: root, send }, iteration)
  } finally {
    await root.close()
  }
}

async function runByPaste<Step extends string>(context: StepContext<Step>, task: PastedTask<Step>): Promise<void> {
  // Only show the command after the safety check has passed. `waitForCeph` retries the check if a request fails.
  const isChecked = await waitForCeph(context, startTimeoutMs, async () => {
    if (!(await task.hasBegun())) await task.check()
    return true
  })
  if (!isChecked) throw new UserError('ceph-not-answering')

  const { postInThread, strings } = context
  // Post a new message for each command, because editing a message doesn't notify anyone.
  const messageName = `paste-${task.step}-${task.iteration}`
  const title = interpolate(strings.hosts.paste.title, { node: task.node })
  await postInThread(messageName, { title, state: 'waiting', text: strings.cephSetup.pasteHow, log: [task.shellLine] })

  try {
    await waitForCeph(context, pasteTimeoutMs, task.hasBegun)
  } finally {
    // Remove the command from the chat, since it is only safe to run while the job is watching the cluster.
    await postInThread(messageName, { title: strings.hosts.paste.ended, state: 'info' })
  }
}
