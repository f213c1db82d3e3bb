/**
 * The `quorum web-login NAME` command, which prints a link that signs a user in to the web chat.
 *
 * The web chat has no passwords. Anyone who can run this command already has the installation's signing key, so they
 * are trusted to pass the link on to the user. A link works once and expires after ten minutes.
 */
import { randomBytes } from 'node:crypto'
import type { Command } from 'commander'
import type { Grant, Person } from '../../core/roles.ts'
import { CliError } from '../cli-error.ts'

/** Defines the command. The link goes to stdout so that it can be piped, and everything else goes to stderr. */
export function configure(command: Command): void {
  command.action(async (name: string) => {
    const { openRedis } = await import('./open-redis.ts')
    const { WebSignIn } = await import('../../cluster/access/web-sign-in.ts')
    const { buildRoster } = await import('../../cluster/access/team-record.ts')
    const { openTeamStore } = await import('../team.ts')

    const { config, redis, recordCrypto } = await openRedis()
    try {
      const { prefix } = config.redis
      // Users can be listed in the configuration or added from the chat with `team add`, so search both.
      const team = await openTeamStore({ redis, prefix, recordCrypto }).read()
      const { people, grants } = buildRoster(config.people, team?.members ?? [])
      const identity = resolveWebIdentity(name.normalize('NFC'), people)
      const [address, ...otherAddresses] = listChatAddresses(config.chat.web, config.http.publicUrl)

      const signIn = new WebSignIn({ redis, prefix, recordCrypto, now: Date.now, random: randomBytes })
      const path = `/sign-in?link=${await signIn.issue(identity)}`

      console.log(`${address}${path}`)
      for (const otherAddress of otherAddresses) console.error(`or, on this machine: ${otherAddress}${path}`)
      console.error(`Signs in ${identity}. The link works once, for 10 minutes.`)
      if (!hasRole(identity, people, [...config.roles, ...grants])) {
        console.error(
          `Warning: ${identity} has no role. Check the name, or type in the chat: team add ${identity} operator`,
        )
      }
    } finally {
      redis.disconnect()
    }
  })
}

/** Returns whether a grant names this web identity, its person or everybody in the web chat. */
function hasRole(identity: string, people: readonly Person[], grants: readonly Grant[]): boolean {
  const names = [identity, 'web:*', people.find(({ ids }) => ids.includes(identity))?.name]
  return grants.some(({ who }) => who.some((holder) => names.includes(holder)))
}

/**
 * Returns the web identity, such as `web:ana`, for `name`. The name is either that of a known person, or a web identity
 * with or without its `web:` prefix.
 *
 * @throws CliError if the person has no web identity, or if the name isn't a valid identity
 */
function resolveWebIdentity(name: string, people: readonly Person[]): string {
  const person = people.find((candidate) => candidate.name === name)
  if (person) {
    const webId = person.ids.find((id) => id.startsWith('web:'))
    if (webId) return webId

    // Suggest an ID without spaces, apostrophes or combining marks, such as `web:Ana.OBrien` for "Ana O'Brien".
    const suggestedId = `web:${name.replaceAll(' ', '.').replace(/['’\p{M}]/gu, '')}`
    throw new CliError(
      `${name} has no web identity: add "${suggestedId}" to the ids under people:. Or type in the chat: team add ${suggestedId} name:"${name}"`,
    )
  }

  const username = name.replace(/^web:/, '')
  // Allow 1 to 64 letters, digits and `._@-`, as in `ana.perez@example.org`.
  if (/^[\p{L}\p{N}._@-]{1,64}$/u.test(username)) return `web:${username}`
  throw new CliError(`"${name}" is neither a person in the configuration nor a name of letters, digits and ._@-`)
}

/**
 * Returns the base URLs of the web chat, with the public one first. The server rejects requests for any other hostname.
 *
 * @throws CliError if the web chat is disabled, needs no sign-in, or has no address that a browser can reach
 */
function listChatAddresses(
  web: { listen: { host: string; port: number }; signIn: 'link' | 'none' } | undefined,
  publicUrl: string | undefined,
): [string, ...string[]] {
  if (!web) throw new CliError('The web chat is off: there is no chat.web in the configuration.')
  if (web.signIn === 'none') throw new CliError('The web chat has signIn: none, so nobody needs to sign in.')

  const [first, ...rest] = [publicUrl, findLocalAddress(web.listen)].filter((address) => address !== undefined)
  if (first !== undefined) return [first, ...rest]
  throw new CliError(
    'The web chat has no address that a browser can reach: set http.publicUrl, or listen on 127.0.0.1:8484.',
  )
}

/**
 * Returns the loopback URL at which a browser on this machine reaches the listener, or `undefined` if there is none.
 */
function findLocalAddress({ host, port }: { host: string; port: number }): string | undefined {
  // Port 0 means that a different port is chosen on every startup.
  if (port === 0) return undefined

  if (host === '0.0.0.0' || host === '::') return `http://127.0.0.1:${port}`
  if (host === '::1') return `http://[::1]:${port}`

  const isLoopback = host === 'localhost' || host.startsWith('127.')
  return isLoopback ? `http://${host}:${port}` : undefined
}
