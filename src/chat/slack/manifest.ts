/**
 * Builds the manifest from which an admin creates Quorum's Slack app with the right scopes, command and events. In
 * Socket Mode, the bot connects out to Slack and so needs no public address.
 */

/** The OAuth scopes that the bot needs. The values only document why, and aren't sent to Slack. */
const purposeByScope = {
  commands: '/pve',
  'chat:write': 'cards, their edits, refusals to one person',
  'chat:write.public': 'cards where a command was typed and the bot is not a member',
  'app_mentions:read': '@Quorum in threads, which have no slash commands',
  'im:history': 'what is typed to the bot directly',
  'im:write': 'finds its own message to a person again, who is called when on call',
  'channels:history': 'finds its own message again when the answer to a post was lost',
  'groups:history': 'the same in private channels',
  'files:write': 'pictures',
  'users:read': 'language, and who is a full member',
  'usergroups:read': 'roles by user group',
}

export const botScopes: readonly string[] = Object.keys(purposeByScope)

/** Returns whether to use Socket Mode, which we do unless there is a signing secret and no app token. */
export function usesSocketMode(slack: { appToken?: unknown; signingSecret?: unknown } | undefined): boolean {
  return slack?.signingSecret === undefined || slack.appToken !== undefined
}

/** Builds the link that creates the app. Slack may ignore the manifest in it, so admins also need a copy. */
export const newAppLink = (app: object): string =>
  `https://api.slack.com/apps?new_app=1&manifest_json=${encodeURIComponent(JSON.stringify(app))}`

/** Builds the manifest for api.slack.com/apps. Without Socket Mode, Slack sends everything to `publicUrl`. */
export function manifest(options: { publicUrl?: string | undefined; socketMode: boolean }): object {
  const { socketMode } = options
  const url = socketMode ? {} : { request_url: `${options.publicUrl ?? 'https://YOUR.ADDRESS'}/slack/events` }
  // The same URL goes under a different key for the slash command and for a menu's suggestions.
  const slashUrl = 'request_url' in url ? { url: url.request_url } : {}
  const menuUrl = 'request_url' in url ? { message_menu_options_url: url.request_url } : {}
  return {
    display_information: {
      name: 'Quorum',
      description: 'Runs Proxmox VE from chat',
      background_color: '#1f2937',
    },
    features: {
      app_home: { home_tab_enabled: true, messages_tab_enabled: true, messages_tab_read_only_enabled: false },
      bot_user: { display_name: 'Quorum', always_online: true },
      slash_commands: [
        {
          command: '/pve',
          description: 'Proxmox VE: VMs, storage, high availability',
          usage_hint: 'help | vm create name:web1 | status',
          should_escape: true,
          ...slashUrl,
        },
      ],
    },
    oauth_config: { scopes: { bot: botScopes } },
    settings: {
      event_subscriptions: { ...url, bot_events: ['app_home_opened', 'app_mention', 'message.im'] },
      interactivity: { is_enabled: true, ...url, ...menuUrl },
      org_deploy_enabled: false,
      socket_mode_enabled: socketMode,
      token_rotation_enabled: false,
    },
  }
}
