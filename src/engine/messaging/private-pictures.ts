/**
 * Keeps pictures that only one person may see, such as the screen of a VM, encrypted and for an hour.
 *
 * Cards are stored readable and for weeks. So a card holds only a reference, `picture:ID`, which `insertInto` replaces
 * when the card is sent to Slack or Discord, or read in the web chat. A private text, such as a guest's Notes, is
 * kept in the same way, and becomes the card's `quote`.
 */
import { randomBytes } from 'node:crypto'
import type { Message } from '../../core/message.ts'
import type { Identity } from '../../core/roles.ts'
import { KeyspaceStore } from '../store/keyspace-store.ts'
import type { Redis } from '../store/redis.ts'

export interface PrivatePicture {
  /** A `data:` URL. */
  url: string
  owner: Identity
  /** What it shows, such as `main/100`. */
  subject: string
  takenAtMs: number
}

const keepForSeconds = 3600
const encryptionPurpose = 'private picture'
const referencePrefix = 'picture:'
const textPrefix = 'data:text/plain;base64,'
const idBytes = 6

export const toTextUrl = (text: string): string => `${textPrefix}${Buffer.from(text).toString('base64')}`

/** The `url` of a card's image that stands for this picture. */
export const referenceTo = (id: string): string => `${referencePrefix}${id}`

export class PrivatePictures extends KeyspaceStore<Pick<Redis, 'get' | 'setex'>> {
  #key = (id: string): string => `${this.prefix}:picture:${id}`

  /** Returns the picture's id. */
  async save(picture: PrivatePicture): Promise<string> {
    const id = `p-${randomBytes(idBytes).toString('hex')}`
    await this.redis.setex(
      this.#key(id),
      keepForSeconds,
      this.recordCrypto.encrypt(encryptionPurpose, id, JSON.stringify(picture)),
    )
    return id
  }

  /** Finds nothing once the hour is over. */
  async find(id: string): Promise<PrivatePicture | undefined> {
    const json = this.recordCrypto.decrypt(encryptionPurpose, id, await this.redis.get(this.#key(id)))
    return json === undefined ? undefined : JSON.parse(json)
  }

  /** Of a picture that has expired, only the description is left. */
  async insertInto(message: Message): Promise<Message> {
    const { image, ...rest } = message
    if (!image?.url.startsWith(referencePrefix)) return message

    const picture = await this.find(image.url.slice(referencePrefix.length))
    if (picture?.url.startsWith(textPrefix))
      return { ...rest, quote: Buffer.from(picture.url.slice(textPrefix.length), 'base64').toString() }
    return { ...message, image: { ...image, url: picture?.url ?? '' } }
  }
}
