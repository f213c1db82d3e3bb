/**
 * Lets a running job wait for a secret, such as the root password, which a user enters outside the chat.
 *
 * The job stores only the handle (ID) of its request, never the secret itself. After a crash it resumes waiting for the
 * same request if that is still open. Reading a secret deletes it, so if the crashed process had already received the
 * secret, the user is asked again.
 */
import { UserError } from '../../core/errors.ts'
import { interpolate } from '../../core/language.ts'
import { pause } from '../../core/pause.ts'
import type { Secret } from '../../core/secret.ts'
import type { Secrets } from '../../core/secrets.ts'
import type { RunScope } from './run-options.ts'
import { AlreadyEnded } from './writes/leased-sender.ts'

/** How often to check whether the user has entered the secret. */
const checkIntervalMs = 500

interface SecretRequest {
  step: string
  purpose: string
  /** What the user is asked for, such as "root's password on pve4". */
  label: string
}

/**
 * Asks the job's requester for a secret and waits until they enter it. The job's card shows a note in the meantime.
 * @throws UserError `no-secret` if they don't enter it in time.
 */
export async function askForSecret(question: SecretRequest, run: RunScope): Promise<Secret> {
  const { cancellation, card, endedInAudit, ports, record } = run
  const { secrets } = ports
  if (!secrets) throw new Error('this process cannot ask for secrets')
  cancellation.throwIfRequested()
  // Don't ask on behalf of a job that the audit trail says has already ended.
  if (endedInAudit !== undefined) throw new AlreadyEnded(endedInAudit)

  const { step, label } = question
  const earlierNote = card.note
  card.note = interpolate(ports.strings[record.language].pages.cardTitle, { label })
  const signal = AbortSignal.any([run.signal, cancellation.signal])
  const handle = await findOrSendRequest(question, secrets, run)

  for (;;) {
    signal.throwIfAborted()
    const secret = await secrets.take(handle, { job: record.id, step })
    if (secret) {
      card.note = earlierNote
      return secret
    }

    if ((await secrets.state(handle)) === 'gone') throw new UserError('no-secret', { label, job: record.id })
    await pause(checkIntervalMs, signal)
  }
}

/** Returns the handle of this step's request. Reuses the request from an earlier run if it is still open. */
async function findOrSendRequest(
  { step, purpose, label }: SecretRequest,
  secrets: Secrets,
  run: RunScope,
): Promise<string> {
  const field = `step:secret ${step}` as const
  const earlierHandle = run.stored.read<{ result: string }>(field)?.result
  if (earlierHandle !== undefined && (await secrets.state(earlierHandle)) !== 'gone') return earlierHandle

  const { id: job, requester: person, language, target, card, thread = card } = run.record
  const { handle } = await secrets.request({ purpose, label, job, step, person, language, target, thread })
  await run.ports.jobStore.write(job, run.token, field, { result: handle })
  return handle
}
