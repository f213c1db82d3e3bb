/**
 * `quorum web-login NAME` prints a link that signs a person in to the web chat.
 *
 * The web chat has no passwords. Whoever can run this command has the installation's key, and hands the link to the
 * person. It works once, for ten minutes.
 */
import { randomBytes } from 'node:crypto'
import type { Command } from 'commander'
import type { Person } from '../../core/roles.ts'
import { CliError } from '../cli-error.ts'

/** Prints the link on stdout, so that it can be piped, and everything else on stderr. */
export function configure(command: Command): void {
  command.action(async (name: string) => {
    const { openRedis } = await import('./open-redis.ts')
    const { WebSignIn } = await import('../../cluster/access/web-sign-in.ts')
    const { buildRoster } = await import('../../cluster/access/team-record.ts')
    const { openTeamStore } = await import('../team.ts')

    const { config, redis, recordCrypto } = await openRedis()
    try {
      const { prefix } = config.redis
      const team = await openTeamStore({ redis, prefix, recordCrypto }).read()
      const identity = resolveWebIdentity(name.normalize('NFC'), buildRoster(config.people, team?.members ?? []).people)
      const [address, ...others] = listChatAddresses(config.chat.web, config.http.publicUrl)

      const signIn = new WebSignIn({ redis, prefix, recordCrypto, now: Date.now, random: randomBytes })
      const path = `/sign-in?link=${await signIn.issue(identity)}`

      console.log(`${address}${path}`)
      for (const other of others) console.error(`or, on this machine: ${other}${path}`)
      console.error(`Signs in ${identity}. The link works once, for 10 minutes.`)
    } finally {
      redis.disconnect()
    }
  })
}

/**
 * `name` is a person in the configuration, or a web identity with or without `web:`.
 * @throws CliError for a person without a web identity, and for characters that an identity cannot have
 */
function resolveWebIdentity(name: string, people: readonly Person[]): string {
  const person = people.find((candidate) => candidate.name === name)
  if (person) {
    const webId = person.ids.find((id) => id.startsWith('web:'))
    if (webId) return webId

    const account = `web:${name.replaceAll(' ', '.').replace(/['’\p{M}]/gu, '')}`
    throw new CliError(
      `${name} has no web identity: add "${account}" to the ids under people:. Or type in the chat: team add ${account} name:"${name}"`,
    )
  }

  const bare = name.replace(/^web:/, '')
  if (/^[\p{L}\p{N}._@-]{1,64}$/u.test(bare)) return `web:${bare}`
  throw new CliError(`"${name}" is neither a person in the configuration nor a name of letters, digits and ._@-`)
}

/**
 * Addresses of the web chat, the public one first. The server refuses requests for any other host name.
 * @throws CliError if the chat is off, needs no sign-in, or has no address that a browser can reach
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

/** Finds the address at which a browser on this machine reaches the listener. */
function findLocalAddress({ host, port }: { host: string; port: number }): string | undefined {
  // Port 0 stands for another port at each start.
  if (port === 0) return undefined

  if (host === '0.0.0.0' || host === '::') return `http://127.0.0.1:${port}`
  if (host === '::1') return `http://[::1]:${port}`

  const isLoopback = host === 'localhost' || host.startsWith('127.')
  return isLoopback ? `http://${host}:${port}` : undefined
}
