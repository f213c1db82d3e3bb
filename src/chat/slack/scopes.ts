/**
 * Compares the scopes (permissions) of the Slack tokens with those that Quorum needs. A token keeps the scopes that its
 * app was installed with, so it can be missing one that a later Quorum release uses.
 *
 * These tokens can't read the app's commands and events. So missing scopes and a disabled Socket Mode are the only
 * visible signs that an app wasn't created from Quorum's manifest.
 */
import type { webApi } from '@slack/bolt'
import type { Secret } from '../../core/secret.ts'
import { createQuietClient } from './clients.ts'
import { tryCall } from './failure.ts'
import { botScopes } from './manifest.ts'

interface Scopes {
  held: string[]
  wanted: readonly string[]
  /** Only set if the app uses token rotation. Other tokens don't expire. */
  expiresInSeconds?: number | undefined
  /** Only known if we tested an app-level token. */
  isSocketModeOff?: boolean
}

/**
 * Checks a response from `apps.connections.open`. If Socket Mode is off, Slack only adds a warning, and the socket
 * never receives events.
 */
export function isSocketModeOff({ response_metadata }: webApi.WebAPICallResult): boolean {
  const warnings = response_metadata?.messages ?? []
  return warnings.some((warning) => warning.includes('Socket Mode is not turned on'))
}

export async function inspectScopes(client: webApi.WebClient): Promise<Scopes> {
  const answer = await client.auth.test()
  // The SDK takes the scopes from the `x-oauth-scopes` header, which is on every response.
  const held = answer.response_metadata?.scopes
  if (!held) throw new Error('Slack did not say which scopes the token has')
  return { held, wanted: botScopes, expiresInSeconds: answer.expires_in }
}

/**
 * Reads the scopes without a running bot. Also tests the app-level token, which needs `connections:write`.
 * @throws Error with the name of the token that Slack rejects
 */
export async function inspectTokens(tokens: {
  botToken: Secret
  appToken?: Secret | undefined
  apiUrl?: string | undefined
}): Promise<Scopes> {
  const { botToken, appToken, apiUrl } = tokens
  const createClient = (token: Secret) => createQuietClient(token, apiUrl, 5000)
  const scopes = await inspectScopes(createClient(botToken)).catch(rejectForToken('botToken'))
  if (!appToken) return scopes

  const opening = createClient(appToken).apps.connections.open({})
  const connection = await tryCall(opening, ['missing-scope']).catch(rejectForToken('appToken'))

  const connectScope = 'connections:write'
  const wanted = [...scopes.wanted, connectScope]
  // If the app-level token lacks the scope, leave it out of `held`, so that it is reported as missing.
  if (connection.kind === 'rejected') return { ...scopes, wanted }

  const held = [...scopes.held, connectScope]
  return { ...scopes, held, wanted, isSocketModeOff: isSocketModeOff(connection.value) }
}

/** Returns an error handler that prefixes Slack's message with the token's name. */
const rejectForToken = (tokenName: string) => (error: Error) =>
  Promise.reject(new Error(`${tokenName}: ${error.message}`))
