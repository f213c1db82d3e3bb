/**
 * Stores pictures that only one user may see, such as a VM's screen. They are encrypted and expire after an hour.
 *
 * Cards are stored unencrypted for weeks, so a card only contains a reference of the form `picture:ID`. `insertInto`
 * resolves it when the card is sent to Slack or Discord or is read in the web chat. Private text, such as a guest's
 * Notes, is stored the same way and becomes the card's `quote`.
 */
import { randomBytes } from 'node:crypto'
import type { Message } from '../../core/message.ts'
import type { Identity } from '../../core/roles.ts'
import { KeyspaceStore } from '../store/keyspace-store.ts'
import type { Redis } from '../store/redis.ts'

export interface PrivatePicture {
  /** The content, as a `data:` URL. */
  url: string
  owner: Identity
  /** What the picture shows, such as the guest `main/100`. */
  subject: string
  takenAtMs: number
}

const keepForSeconds = 3600
const encryptionPurpose = 'private picture'
const referencePrefix = 'picture:'
const textPrefix = 'data:text/plain;base64,'
const idBytes = 6

/** Encodes private text as a `data:` URL, so that it can be stored like a picture. */
export const toTextUrl = (text: string): string => `${textPrefix}${Buffer.from(text).toString('base64')}`

/** Returns the placeholder to use as the `url` of a card's image. */
export const referenceTo = (id: string): string => `${referencePrefix}${id}`

export class PrivatePictures extends KeyspaceStore<Pick<Redis, 'get' | 'setex'>> {
  #key = (id: string): string => `${this.prefix}:picture:${id}`

  /** Encrypts and stores the picture, and returns its ID. */
  async save(picture: PrivatePicture): Promise<string> {
    const id = `p-${randomBytes(idBytes).toString('hex')}`
    await this.redis.setex(
      this.#key(id),
      keepForSeconds,
      this.recordCrypto.encrypt(encryptionPurpose, id, JSON.stringify(picture)),
    )
    return id
  }

  /** Returns the picture, or `undefined` once it has expired. */
  async find(id: string): Promise<PrivatePicture | undefined> {
    const json = this.recordCrypto.decrypt(encryptionPurpose, id, await this.redis.get(this.#key(id)))
    return json === undefined ? undefined : JSON.parse(json)
  }

  /**
   * Replaces the message's picture reference with the stored picture or text. If that has expired, the image gets an
   * empty `url` and only its description remains.
   */
  async insertInto(message: Message): Promise<Message> {
    const { image, ...rest } = message
    if (!image?.url.startsWith(referencePrefix)) return message

    const picture = await this.find(image.url.slice(referencePrefix.length))
    if (picture?.url.startsWith(textPrefix))
      return { ...rest, quote: Buffer.from(picture.url.slice(textPrefix.length), 'base64').toString() }
    return { ...message, image: { ...image, url: picture?.url ?? '' } }
  }
}
