// The first story, which assumes nothing: an object is placed, stored, and read back after its primary has died.
import { greeting, placementPicture } from '../pictures/pgpicture-placement.js'
import { list } from '../../shared/words.js'

/** @param {import('../pgmoment.js').Moment} m */
const holders = m => m.start.up?.[m.place.pg] ?? []

/** @type {import('../pgteller.js').Story} */
export const placement = {
  name: 'first-object',
  picture: placementPicture,
  choose: async tape => ({ place: await tape.locate(greeting) }),
  prediction: {
    question: 'It will not be restarted. What happens to your object?',
    options: ['It is lost', 'It is safe, but unreadable until that OSD returns', 'It can be read again within seconds'],
    right: 2,
  },
  chapters: [
    {
      title: 'A client has something to store',
      shows: 'name',
      text: () => `A [[client]] wants to store the text “Hello” as an [[object]] named “${greeting}”. This cluster has ` +
        'three machines, or [[hosts|host]], with two disks each. Every disk is run by a process called an [[OSD]].',
    },
    {
      title: 'The name picks a group',
      shows: 'PG',
      text: ({ place }) => 'The client turns the name into a number, its hash. That number picks one of ' +
        `${place.pg_num} placement groups, or [[PGs|PG]]. The same name always leads to PG ${place.pg}.`,
    },
    {
      title: 'The group picks three OSDs',
      text: m => `An algorithm called [[CRUSH]] assigns PG ${m.place.pg} to ${list(holders(m))}, one on each host. ` +
        'Every client computes the same answer, so nobody has to keep a list of where the objects are.',
    },
    {
      title: 'The client stores it',
      steps: m => [{ do: 'put', ...m.object, value: 'Hello' }],
      until: m => m.isAnswered,
      text: m => `The client sends the object to the first of the three, ${holders(m)[0]}, which is the PG’s ` +
        '[[primary]]. The primary passes it on to the other two, so there are now three copies, or [[replicas|replica]].',
      messages: m => m.sent('write', 'sub-write'),
    },
    {
      title: 'Try another name',
      shows: 'any name',
      text: () => 'Type any name into the box, and see where that object would go. Even similar names scatter over ' +
        'the PGs, which spreads the data over all OSDs.',
    },
    {
      title: 'The primary crashes',
      steps: m => [{ do: 'kill', on: holders(m)[0] }],
      until: m => !m.runs(holders(m)[0]),
      text: m => `${holders(m)[0]} stops without warning. It is the only OSD that the client has talked to.`,
      prediction: 'asks',
    },
    {
      title: 'The next OSD takes over',
      until: m => m.isDown(holders(m)[0]),
      lingers: () => 1e6, // until the new primary serves
      text: m => 'A few processes called [[monitors|monitor]] keep track of which OSDs work. They have marked ' +
        `${holders(m)[0]} [[down]], so the next of the three, ${m.up(m.place.pg)[0]}, is the primary now.`,
    },
    {
      title: 'The client reads it back',
      steps: m => [{ do: 'get', ...m.object }],
      until: m => m.isAnswered,
      text: m => `The client repeats its calculation, asks ${m.up(m.place.pg)[0]}, and gets back ` +
        `“${m.operations.at(-1)?.value}”. Nothing was lost, because every replica had stored the object.`,
      messages: m => m.latest('read', 'value'),
      prediction: 'answers',
    },
  ],
}
