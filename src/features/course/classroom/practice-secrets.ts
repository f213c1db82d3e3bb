/**
 * A stand-in for the `Secrets` service, which normally asks users to enter a password outside the chat. Jobs on a
 * student's simulated cluster use this one instead.
 */
import { CardStage, type Outbox } from '../../../core/cards/outbox.ts'
import { Secret } from '../../../core/secret.ts'
import type { Secrets } from '../../../core/secrets.ts'
import { notice } from './notices.ts'

/** The password that the simulated directory server expects. Simulated storages accept any password. */
const simulatedPassword = new Secret('read-only-1')

/**
 * Returns a `Secrets` that supplies the password immediately and tells the student so. Students can't be asked for it,
 * because they can't run `quorum secret set` and don't know the simulated server's password.
 */
export function practiceSecrets(outbox: Outbox): Secrets {
  return {
    async request({ job, label, language, target }) {
      const message = notice('password-given', language, { label })
      await outbox.put({ key: `password-${job}`, target, language, message, stage: CardStage.final })
      // `cli` is normally the shell command for entering the secret, which isn't needed here.
      return { handle: 'practice', cli: '' }
    },
    state: async () => 'given',
    take: async () => simulatedPassword,
  }
}
