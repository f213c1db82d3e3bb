/**
 * Runs a job step that Proxmox allows only to root@pam and never to an API token: wiping a disk, and creating or
 * destroying an OSD (Ceph's daemon for one disk).
 *
 * With root access (`hasRoot`) the job logs in and starts the task. Without it, the job posts a shell line in its chat
 * thread for a person to paste. In both cases the step ends only when the cluster shows the result.
 *
 * A crash repeats the unfinished step. As root, the job logs in again and finds its task instead of starting a second
 * one. Otherwise it edits the same message and goes on waiting.
 */
import { UserError } from '../../../core/errors.ts'
import { interpolate } from '../../../core/language.ts'
import { logInAsRoot, type RootClient, readRootPassword } from '../../hosts/root-login.ts'
import { type StepContext, startTimeoutMs, waitForCeph } from './wait.ts'

export interface PastedTask<Step extends string> {
  step: Step
  iteration: number
  node: string
  shellLine: string
  /** Throws if the change is no longer safe. */
  check(): Promise<unknown>
  /** Reads the result from the cluster. */
  isDone(): Promise<boolean>
  /** Whether the cluster shows that the line was pasted, even if the result is not complete. A refusal withdraws the line. */
  hasBegun(): Promise<boolean>
}

export interface RootTask<Step extends string> extends PastedTask<Step> {
  /** The type and the id of the task, as in its UPID. */
  type: string
  id: string
  send(root: RootClient): Promise<string>
}

const pasteTimeoutMs = 24 * 3600_000

/** @throws UserError `ceph-no-result` if the cluster does not show the result in time */
export function runRootTask<Step extends string>(context: StepContext<Step>, task: RootTask<Step>): Promise<void> {
  if (!context.payload.hasRoot) return runPastedTask(context, task)
  return runAsStep(context, task, () => runAsRoot(context, task))
}

/** Asks a person to paste the line. Changes for which Proxmox has no API call always go this way. */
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
  await context.runStep(task.step, runAndVerify, task.iteration)
}

async function runAsRoot<Step extends string>(context: StepContext<Step>, task: RootTask<Step>): Promise<void> {
  const { step, iteration, node, type, id } = task
  const loginTarget = { host: node, cluster: context.job.cluster }
  const root = await logInAsRoot(context.root, loginTarget, await readRootPassword(context, step, loginTarget))

  async function send(): Promise<string> {
    await task.check()
    return task.send(root)
  }

  try {
    const upid = await context.startTaskOnce(step, { node, types: [type], id, by: root, send }, iteration)
    await context.waitForTask(step, upid)
  } finally {
    await root.close()
  }
}

async function runByPaste<Step extends string>(context: StepContext<Step>, task: PastedTask<Step>): Promise<void> {
  // The line is shown only after a check has passed, so a read that fails is repeated.
  const isChecked = await waitForCeph(context, startTimeoutMs, async () => {
    if (!(await task.hasBegun())) await task.check()
    return true
  })
  if (!isChecked) throw new UserError('ceph-not-answering')

  const { postInThread, strings } = context
  // Each line gets a message of its own, because an edited one notifies nobody.
  const messageName = `paste-${task.step}-${task.iteration}`
  const title = interpolate(strings.hosts.paste.title, { node: task.node })
  await postInThread(messageName, { title, state: 'waiting', text: strings.cephSetup.pasteHow, log: [task.shellLine] })

  try {
    await waitForCeph(context, pasteTimeoutMs, task.hasBegun)
  } finally {
    // The line is safe only while the job checks the cluster.
    await postInThread(messageName, { title: strings.hosts.paste.ended, state: 'info' })
  }
}
