/**
 * The `quorum secret set HANDLE` command, which supplies a secret that a job is waiting for, such as a root password.
 *
 * Secrets are never typed in the chat, because they would stay in its history. The job shows a handle (an ID for its
 * request) there instead, and the user enters the secret on a one-time web page or with this command.
 */
import { randomBytes } from 'node:crypto'
import type { Command } from 'commander'
import { CliError } from '../cli-error.ts'
import { readSecret } from './read-secret.ts'

export function configure(command: Command): void {
  command
    .helpCommand(false)
    .command('set <handle>')
    .description('Enter the secret that a job asks for; the handle is in the chat')
    .action(setSecret)
}

const expiredText =
  'Nothing is requested under this handle: the secret was already entered, or the 10 minutes are over.'

/** Looks up the request for `handle`, reads the secret from stdin, and stores it for the waiting job. */
async function setSecret(handle: string): Promise<void> {
  const { openRedis } = await import('./open-redis.ts')
  const { BullOutbox } = await import('../../engine/messaging/outbox.ts')
  const { maxSecretLength, SecretBox } = await import('../../engine/jobs/secret-box.ts')
  const { strings: sharedStrings } = await import('../runtime.ts')

  const { config, redis, recordCrypto } = await openRedis()
  const { prefix } = config.redis
  const outbox = new BullOutbox(redis, prefix, recordCrypto)

  try {
    const { publicUrl } = config.http
    const secretBox = new SecretBox({
      redis,
      prefix,
      recordCrypto,
      outbox,
      strings: sharedStrings,
      publicUrl,
      now: Date.now,
      random: randomBytes,
    })

    const request = await secretBox.findPrompt(handle)
    if (!request) throw new CliError(expiredText)

    console.error(`Quorum needs: ${request.label}${request.job === undefined ? '' : ` (job ${request.job})`}`)
    const secret = await readSecret(process.stdin, process.stderr)
    if (secret === undefined) throw new CliError('No secret was entered.')

    const result = await secretBox.put(handle, secret)
    if (result === 'gone') throw new CliError(expiredText)
    if (result === 'unfit') {
      throw new CliError(`A secret has 1 to ${maxSecretLength} characters, without line breaks or control characters.`)
    }
    console.error('The secret was received.')
  } finally {
    await outbox.close().catch(() => {})
    redis.disconnect()
  }
}
