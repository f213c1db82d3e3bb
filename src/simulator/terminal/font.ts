/**
 * A small bitmap font for the screens of simulated VMs, written for this project.
 *
 * Each glyph is five pixels wide, and is stored as one base-32 digit per row, from top to bottom. The digit's highest
 * bit is the leftmost pixel, so `v` is a full row, `h` is its two ends and `4` is its middle. For example, `T=v444444`
 * is a bar above a central stem. Seven rows sit above the baseline, and two more can hang below it.
 */

export const GLYPH_WIDTH = 5

const GLYPH_TABLE = `
  A=ehhvhhh B=uhhuhhu C=ehggghe D=uhhhhhu E=vgguggv F=vgguggg G=ehgnhhe H=hhhvhhh I=e44444e J=11111he K=hikokih
  L=ggggggv M=hrllhhh N=hhpljhh O=ehhhhhe P=uhhuggg Q=ehhhlid R=uhhukih S=ehge1he T=v444444 U=hhhhhhe V=hhhhaa4
  W=hhhllrh X=hha4ahh Y=hha4444 Z=v1248gv
  a=00e1fhf b=gguhhhu c=00fgggf d=11fhhhf e=00ehvgf f=68u8888 g=00fhhhf1e h=gguhhhh i=40c444e j=2062222ic k=ggikoki
  l=c44444e m=00qllll n=00uhhhh o=00ehhhe p=00uhhhugg q=00fhhhf11 r=00mpggg s=00fge1u t=88u8886 u=00hhhhf v=00hhaa4
  w=00hllla x=00ha4ah y=00hhhhf1e z=00v248v
  0=ehjlphe 1=4c4444e 2=eh1248v 3=u11e11u 4=26aiv22 5=vgu11he 6=egguhhe 7=v122444 8=ehhehhe 9=ehhf11e
  .=00000cc ,=00000cc48 :=00cc0cc -=000v _=0000000v /=11248gg (=2488842 )=8422248 [=e88888e ]=e22222e !=4444404
  ?=eh12404 >=8421248 <=248g842 +=044v44 #=aavavaa
`

const toRows = (digits: string): number[] => [...digits].map((digit) => Number.parseInt(digit, 32))

const entries = GLYPH_TABLE.trim().split(/\s+/)
const glyphs = new Map(entries.map((entry) => [entry[0], toRows(entry.slice(2))]))
glyphs.set(' ', [])

/** Returns a glyph's rows as bit masks. A character that the font doesn't have is drawn as a question mark. */
export const getGlyph = (character: string): number[] => glyphs.get(character) ?? glyphs.get('?')!
