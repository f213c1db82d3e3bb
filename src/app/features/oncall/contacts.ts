/**
 * Looks up how a person is reached: their chat accounts, their push contacts and their language.
 *
 * A person is named as in the rotation, by a name under `people:` in quorum.yaml or by an account such as `slack:U123`.
 * Every process knows which push services (ntfy, Pushover) somebody has, but only workers have the secrets to use them.
 */
import { readFileSync } from 'node:fs'
import { isGroup } from '../../../config/people-kinds.ts'
import type { Config } from '../../../config.ts'
import type { Identity } from '../../../core/roles.ts'
import { RedisPreferences } from '../../../engine/messaging/preferences.ts'
import { createRenderContext, type RenderContext } from '../../../features/incidents/cards/incident-lines.ts'
import type { Reach } from '../../../features/incidents/oncall/pages/pages.ts'
import { pushServices } from '../../../features/incidents/oncall/push/push.ts'
import type { PushContacts } from '../../../features/incidents/oncall/push/push-steps.ts'
import { type Runtime, strings } from '../../runtime.ts'

/** The rotation can also name an account, which need not have a person. */
const findPerson = ({ people }: Config, person: string): Config['people'][number] | undefined =>
  people.find(({ name, ids }) => name === person || ids.includes(person))

/** A person's accounts on the platforms that are configured, and their push services. Every process knows these. */
export function findReach(config: Config, person: string): Reach {
  const configured = findPerson(config, person)
  const isAccount = person.includes(':') && !isGroup(person)
  const ids = configured?.ids ?? (isAccount ? [person] : [])

  return {
    accounts: ids.filter((id) => config.chat[id.split(':')[0] as keyof Config['chat']] !== undefined),
    services: pushServices.filter((service) => configured?.[service] !== undefined),
  }
}

/** Returns the lookup of a person's push contacts. Only workers have these secrets. */
export function loadPushContacts(config: Config): (person: string) => PushContacts {
  const contactsByName = new Map<string | undefined, PushContacts>()
  for (const { name, ntfy, pushover } of config.people) {
    const ca = ntfy?.tls && readFileSync(ntfy.tls.ca, 'utf8')
    contactsByName.set(name, {
      ntfy: ntfy?.url && { url: ntfy.url, token: ntfy.token, ca },
      pushoverUser: pushover?.user,
    })
  }

  return (person) => contactsByName.get(findPerson(config, person)?.name) ?? {}
}

export function openRecipients({ config, access, queueRedis, prefix }: Runtime) {
  const preferences = new RedisPreferences(queueRedis, prefix, access)
  const identityOf = (person: string): Identity => findPerson(config, person)?.ids[0] ?? `pushover:${person}`

  return {
    reachOf: (person: string): Reach => findReach(config, person),
    identityOf,

    /** The language that the person has set by command, else the configured one. */
    async renderContextOf(person: string, account: Identity = identityOf(person)): Promise<RenderContext> {
      const configured = findPerson(config, person)
      const language = (await preferences.language(account)) ?? configured?.language ?? 'en'
      return createRenderContext(strings, access, { language, tz: configured?.tz ?? config.oncall.tz })
    },
  }
}
