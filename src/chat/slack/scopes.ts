/**
 * Compares the scopes (permissions) of the Slack tokens with those that Quorum uses. A token keeps the scopes with
 * which its app was installed, so it can lack one that a later release of Quorum needs.
 */
import type { webApi } from '@slack/bolt'
import type { Secret } from '../../core/secret.ts'
import { createQuietClient } from './clients.ts'
import { botScopes } from './manifest.ts'

interface Scopes {
  held: string[]
  wanted: readonly string[]
  /** Only the token of an app with token rotation expires. */
  expiresInSeconds?: number | undefined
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

  const appClient = createClient(appToken)
  const canConnect = await appClient.apps.connections.open({}).then(
    () => true,
    (error) => (error.data?.error === 'missing_scope' ? false : rejectForToken('appToken')(error)),
  )

  const { held, wanted } = scopes
  const connectScope = 'connections:write'
  return { ...scopes, held: canConnect ? [...held, connectScope] : held, wanted: [...wanted, connectScope] }
}

/** Returns an error handler that puts the name of the token in front of Slack's message. */
const rejectForToken = (tokenName: string) => (error: Error) =>
  Promise.reject(new Error(`${tokenName}: ${error.message}`))
