/**
 * Compares the scopes (permissions) of the Slack tokens with those that Quorum uses. A token keeps the scopes with
 * which its app was installed, so it can lack one that a later release of Quorum needs.
 *
 * Slack does not show an app's commands and events to these tokens. Missing scopes and a disabled Socket Mode are the
 * visible signs of an app that was not made from Quorum's manifest.
 */
import type { webApi } from '@slack/bolt'
import type { Secret } from '../../core/secret.ts'
import { createQuietClient } from './clients.ts'
import { tryCall } from './failure.ts'
import { botScopes } from './manifest.ts'

interface Scopes {
  held: string[]
  wanted: readonly string[]
  /** Only the token of an app with token rotation expires. */
  expiresInSeconds?: number | undefined
  /** Known only if an app-level token was tested. */
  isSocketModeOff?: boolean
}

/** Reads an answer of `apps.connections.open`. Without Socket Mode, Slack only warns, and the socket gets no events. */
export function isSocketModeOff({ response_metadata }: webApi.WebAPICallResult): boolean {
  const warnings = response_metadata?.messages ?? []
  return warnings.some((warning) => warning.includes('Socket Mode is not turned on'))
}

export async function inspectScopes(client: webApi.WebClient): Promise<Scopes> {
  const answer = await client.auth.test()
  // The scopes come from the header x-oauth-scopes, which every answer carries.
  const held = answer.response_metadata?.scopes
  if (!held) throw new Error('Slack did not say which scopes the token has')
  return { held, wanted: botScopes, expiresInSeconds: answer.expires_in }
}

/**
 * Reads the scopes without a running bot. Also tries the app-level token, whose scope is `connections:write`.
 * @throws Error with the name of the token that Slack refuses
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
  if (connection.kind === 'rejected') return { ...scopes, wanted }

  const held = [...scopes.held, connectScope]
  return { ...scopes, held, wanted, isSocketModeOff: isSocketModeOff(connection.value) }
}

/** Returns an error handler that puts the name of the token in front of Slack's message. */
const rejectForToken = (tokenName: string) => (error: Error) =>
  Promise.reject(new Error(`${tokenName}: ${error.message}`))
