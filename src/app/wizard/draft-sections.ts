/**
 * Writes the answers from the `quorum setup` wizard into a `ConfigDraft`, the in-memory copy of `quorum.yaml` and the
 * environment files. Each function handles one part. The wizard may be updating an existing configuration.
 */
import { randomBytes } from 'node:crypto'
import { dirname, join } from 'node:path'
import { readEnvFiles } from '../../config/env-file.ts'
import { loadKey, locateKey, readEnvironment } from '../../config.ts'
import { Secret } from '../../core/secret.ts'
import type { ChatAnswers } from './chat-answers.ts'
import type { SetupContext, Solo } from './context.ts'
import type { ConfigDraft } from './draft.ts'
import { draftTeam } from './draft-team.ts'
import type { ClusterNodes } from './nodes.ts'
import type { Tokens } from './proxmox-access.ts'
import type { Trust } from './trust.ts'

/** Returns the cluster's YAML path: its current position in `clusters`, or the end of the list if it is new. */
function findClusterPath({ configured }: ClusterNodes, { installation }: SetupContext): [string, number] {
  const { clusters } = installation.config
  return ['clusters', configured ? clusters.indexOf(configured) : clusters.length]
}

/** Writes the cluster's name and endpoints, and how its TLS certificates are verified. */
export function draftCluster(draft: ConfigDraft, cluster: ClusterNodes, trust: Trust, context: SetupContext): void {
  const { name, endpoints, configured } = cluster
  const path = findClusterPath(cluster, context)

  if (!configured) draft.append(['clusters'], { name })
  if (configured?.endpoints.join() !== endpoints.join()) draft.set([...path, 'endpoints'], endpoints)

  // Trust the system's CAs, pinned fingerprints or a specific CA. For `unchanged`, we leave `tls` as it is.
  if (trust.kind === 'system') draft.delete([...path, 'tls'])
  if (trust.kind === 'pins') draft.set([...path, 'tls'], { fingerprints: trust.fingerprints })
  if (trust.kind === 'authority') {
    const ca = `tls/${name}-ca.pem`
    draft.set([...path, 'tls'], { ca })
    draft.otherFiles.push({ path: join(dirname(context.installation.configPath), ca), text: trust.pem, mode: 0o644 })
  }
}

/**
 * Writes the API tokens that have changed. Their secrets go into variables such as `PVE_ACT_SECRET`, or
 * `PVE_MAIN_ACT_SECRET` for the cluster `main` if there are other clusters too.
 */
export function draftTokens(draft: ConfigDraft, cluster: ClusterNodes, tokens: Tokens, context: SetupContext): void {
  const path = findClusterPath(cluster, context)
  const hasOtherClusters = context.installation.config.clusters.some(({ name }) => name !== cluster.name)
  const prefix = hasOtherClusters ? `PVE_${cluster.name.toUpperCase().replace(/\W/g, '_')}` : 'PVE'

  for (const kind of ['read', 'act'] as const) {
    if (tokens[kind] === cluster.configured?.tokens[kind]) continue

    // Separate `tokens` replace the single `token` setting.
    draft.delete([...path, 'token'])
    draft.set([...path, 'tokens', kind], { id: tokens[kind].id })
    draft.setSecret(
      [...path, 'tokens', kind, 'secret'],
      `${prefix}_${kind.toUpperCase()}_SECRET`,
      tokens[kind].secret.reveal(),
    )
  }
}

/** Writes the chat platform's tokens and settings, the alert channel and the team. */
export function draftChat(draft: ConfigDraft, chat: ChatAnswers, clusterName: string, context: SetupContext): void {
  const { config, shellEnv } = context.installation
  const saved: Record<string, unknown> = config.chat[chat.platform] ?? {}

  for (const { key, variable, value } of chat.secrets) {
    // Leave an unchanged token where it is, which may be a separate file. But do save one that comes from the shell's
    // environment, because it would be lost when the shell exits.
    const isSaved = saved[key] instanceof Secret && saved[key].reveal() === value && !shellEnv[variable]
    if (!isSaved) draft.setSecret(['chat', chat.platform, key], variable, value)
  }

  for (const [key, value] of Object.entries(chat.settings)) {
    if (value) draft.set(['chat', chat.platform, key], value)
  }

  const target = `${chat.platform}:${chat.channelId}`
  const isListed = config.channels.some(
    ({ cluster = clusterName, post }) => cluster === clusterName && post.includes(target),
  )
  if (!isListed) draft.append(['channels'], { post: [target], language: context.flags.language })

  draftTeam(draft, chat, context)
}

/**
 * Writes the initial settings of a new `quorum.yaml`, and a comment for each main section. Without `approvals.solo`, a
 * sole admin could never delete a VM, because nobody could approve it.
 */
export function draftFirstSettings(draft: ConfigDraft, solo: Solo, { translate }: SetupContext): void {
  draft.set(['oncall', 'tz'], Intl.DateTimeFormat().resolvedOptions().timeZone ?? 'UTC')
  draft.set(['approvals', 'solo'], solo)
  // `daily` gives Discord a short menu of the everyday slash commands.
  if (draft.has(['chat', 'discord'])) draft.set(['chat', 'discord', 'commands'], 'daily')

  for (const section of ['clusters', 'channels', 'roles', 'oncall', 'approvals'] as const) {
    draft.explain(section, translate(`${section}Comment`))
  }
}

/**
 * Adds `QUORUM_KEY` to the environment file unless it is there already. Stored data can only be read with the key that
 * signed it, so we reuse an existing key and only generate one for a new installation.
 */
export function draftKey(draft: ConfigDraft, { installation, dialog, translate }: SetupContext): void {
  const { env, config, configPath } = installation
  if (readEnvFiles({ QUORUM_CONFIG: configPath }, ['tool']).variables.QUORUM_KEY) return

  const keyLocation = { env, dataDir: readEnvironment(env).dataDir }
  if (locateKey(keyLocation).kind !== 'none') {
    draft.variables.QUORUM_KEY = loadKey(keyLocation).toString('hex')
  } else if (config.clusters.length > 0) {
    // A container or service may already have used this configuration with a key in its own data folder.
    dialog.warn(translate('keyElsewhere', { dataDir: keyLocation.dataDir }))
  } else {
    draft.variables.QUORUM_KEY = randomBytes(32).toString('hex')
  }
}
