import { randomBytes } from 'node:crypto'
import type { Command } from 'commander'
import { UserError } from '../user-error.ts'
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

async function setSecret(handle: string): Promise<void> {
  const { openRedis } = await import('./open-redis.ts')
  const { BullOutbox } = await import('../../engine/messaging/outbox.ts')
  const { longestSecret, SecretBox } = await import('../../engine/jobs/secret-box.ts')
  const { words } = await import('../runtime.ts')

  const { config, redis, seal } = await openRedis()
  const { prefix } = config.redis
  const outbox = new BullOutbox(redis, prefix, seal)

  try {
    const { publicUrl } = config.http
    const box = new SecretBox({ redis, prefix, seal, outbox, words, publicUrl, now: Date.now, random: randomBytes })

    const request = await box.look(handle)
    if (!request) throw new UserError(expiredText)

    console.error(`Quorum needs: ${request.label}${request.job === undefined ? '' : ` (job ${request.job})`}`)
    const secret = await readSecret(process.stdin, (line) => process.stderr.write(line))
    if (secret === undefined) throw new UserError('No secret was entered.')

    const result = await box.put(handle, secret)
    if (result === 'gone') throw new UserError(expiredText)
    if (result === 'unfit') {
      throw new UserError(`A secret has 1 to ${longestSecret} characters, without line breaks or control characters.`)
    }
    console.error('The secret was received.')
  } finally {
    await outbox.close().catch(() => {})
    redis.disconnect()
  }
}
