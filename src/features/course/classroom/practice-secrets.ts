import { CardStage, type Outbox } from '../../../core/cards/outbox.ts'
import { Secret } from '../../../core/secret.ts'
import type { Secrets } from '../../../core/secrets.ts'
import { notice } from './notices.ts'

/** The simulated directory server wants this password, and simulated storages take any. */
const simulatedPassword = new Secret('read-only-1')

/** A student can neither run `quorum secret set` nor know a simulated server's password, so their jobs get it without asking. */
export function practiceSecrets(outbox: Outbox): Secrets {
  return {
    async request({ job, label, language, target }) {
      const message = notice('password-given', language, { label })
      await outbox.put({ key: `password-${job}`, target, language, message, order: CardStage.final })
      return { handle: 'practice', cli: '' }
    },
    state: async () => 'given',
    take: async () => simulatedPassword,
  }
}
