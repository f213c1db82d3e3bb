/**
 * Lets a running job wait for a secret, such as root's password, that a person types outside of the chat.
 *
 * The job stores only the handle (id) of its request, never the secret. After a crash it waits on the same request if
 * that is still open. A secret is deleted when it is taken, so one that the crashed process had received is asked for
 * again.
 */
import { UserError } from '../../core/errors.ts'
import { pause } from '../../core/pause.ts'
import type { Secret } from '../../core/secret.ts'
import type { Secrets } from '../../core/secrets.ts'
import type { JobRecord, Runs, StoredRun } from './runs.ts'

/** How often to check whether the person has typed the secret. */
const checkIntervalMs = 500

interface Question {
  record: JobRecord
  step: string
  purpose: string
  /** What the person is asked for, such as "root's password on pve4". */
  label: string
}

/**
 * Asks the person who ordered a job for a secret and waits for it. After a crash the same request goes on.
 * @throws UserError `no-secret` when nobody has typed it in time
 */
export async function askForSecret(
  question: Question,
  job: { stored: StoredRun; runs: Runs; secrets: Secrets; token: string; signal: AbortSignal },
): Promise<Secret> {
  const { record, step, label } = question
  const handle = (await findRequest(question, job)) ?? (await sendRequest(question, job))

  for (;;) {
    job.signal.throwIfAborted()
    const secret = await job.secrets.take(handle, { job: record.id, step })
    if (secret) return secret

    if ((await job.secrets.state(handle)) === 'gone') throw new UserError('no-secret', { label, job: record.id })
    await pause(checkIntervalMs, job.signal)
  }
}

/** The field of the stored run that holds the handle of the request. */
const getRequestField = (step: string) => `step:secret ${step}` as const

/** The request that an earlier run of this step has sent, if it can still be answered. */
async function findRequest({ step }: Question, job: { stored: StoredRun; secrets: Secrets }) {
  const handle = job.stored.read<{ result: string }>(getRequestField(step))?.result
  if (handle === undefined) return undefined

  const state = await job.secrets.state(handle)
  return state === 'gone' ? undefined : handle
}

async function sendRequest(
  { record, step, purpose, label }: Question,
  { runs, secrets, token }: { runs: Runs; secrets: Secrets; token: string },
): Promise<string> {
  const { id, requester, language, target, card, thread = card } = record
  const { handle } = await secrets.request({
    purpose,
    label,
    job: id,
    step,
    person: requester,
    language,
    target,
    thread,
  })

  await runs.write(id, token, getRequestField(step), { result: handle })
  return handle
}
