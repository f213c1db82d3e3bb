/**
 * Renders the illustrations that a lesson file can select with its `picture` key.
 *
 * We draw them in code instead of shipping image files, because their labels come in two languages. Each is laid out as
 * SVG, converted to a PNG, and sent in the chat message as a `data:` URL.
 */
import type { Language } from '../../../core/language.ts'
import { toDataUrl } from '../../png/data-url.ts'
import { renderSvg } from '../../png/render.ts'
import { layOutCeph } from './ceph.ts'
import { layOutFencing } from './fencing.ts'
import { layOutMigration } from './migration.ts'
import { layOutNetwork } from './network.ts'
import { layOutPriorities } from './priorities.ts'
import { layOutStorage } from './storage.ts'
import { type Drawing, toSvg } from './svg.ts'
import { layOutVotes } from './votes.ts'

export const pictureNames = ['migration', 'network', 'votes', 'storage', 'priorities', 'fencing', 'ceph'] as const
export type PictureName = (typeof pictureNames)[number]

interface LessonPicture {
  alt: string
  url: string
}

const layouts: Record<PictureName, (language: Language) => Drawing> = {
  migration: layOutMigration,
  network: layOutNetwork,
  votes: layOutVotes,
  storage: layOutStorage,
  priorities: layOutPriorities,
  fencing: layOutFencing,
  ceph: layOutCeph,
}

/** Caches promises rather than results, so that a whole class opening a lesson together shares one rendering. */
const pictureCache = new Map<string, Promise<LessonPicture>>()

/** Returns the picture in the format of `Message.image`. It's only rendered once per language, unless that fails. */
export function drawPicture(name: PictureName, language: Language): Promise<LessonPicture> {
  const key = `${name}/${language}`
  const cached = pictureCache.get(key)
  if (cached) return cached

  const picture = render(layouts[name](language))
  pictureCache.set(key, picture)
  picture.catch(() => pictureCache.delete(key))
  return picture
}

async function render(drawing: Drawing): Promise<LessonPicture> {
  const image = await renderSvg(toSvg(drawing))
  return { alt: drawing.alt, url: toDataUrl(image.asPng()) }
}
