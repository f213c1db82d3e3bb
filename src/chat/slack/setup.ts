/** The Slack requests that Quorum's setup uses to find users in a workspace and to post a first message. */
import type { webApi } from '@slack/bolt'
import type { Secret } from '../../core/secret.ts'
import { createQuietClient } from './clients.ts'

export interface SlackWorkspace {
  botToken: Secret
  apiUrl: string | undefined
}

/** A workspace member. `names` has the username first, then the names that Slack displays. */
interface Member {
  id: string
  names: string[]
}

type SlackUser = NonNullable<webApi.UsersListResponse['members']>[number]

const toActiveMembers = (users: SlackUser[]): Member[] =>
  users
    .filter((user) => !user.deleted && !user.is_bot && user.id !== 'USLACKBOT')
    .map(({ id = '', name, real_name, profile }) => ({
      id,
      names: [name, real_name, profile?.display_name].flatMap((text) => text || []),
    }))

/** Returns the member with this ID. Slack can't search by name, so for a name this returns all active members. */
export async function listCandidates(workspace: SlackWorkspace, nameOrId: string): Promise<Member[]> {
  const client = createQuietClient(workspace.botToken, workspace.apiUrl)
  const isMemberId = /^[UW](?=.*\d)[A-Z\d]{8,}$/.test(nameOrId)
  if (isMemberId) {
    const { user } = await client.users.info({ user: nameOrId })
    return toActiveMembers([user as SlackUser])
  }

  const members: Member[] = []
  for await (const page of client.paginate('users.list', { limit: 1000 })) {
    members.push(...toActiveMembers((page as webApi.UsersListResponse).members ?? []))
  }
  return members
}

/** Posts a message and returns the channel's ID. `channel` may be a name, so we need no scope to list channels. */
export async function postText(workspace: SlackWorkspace, channel: string, text: string): Promise<string> {
  const posted = await createQuietClient(workspace.botToken, workspace.apiUrl).chat.postMessage({ channel, text })
  return posted.channel ?? channel
}
