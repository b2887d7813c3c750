/** COMMAND DOCS entries for the geo commands. */
import type { DocsOf } from '../../engine/command-doc.ts';
import {
  after,
  block,
  double,
  flag,
  integer,
  key,
  multiple,
  oneOf,
  optional,
  shownAs,
  since,
  string,
} from '../../engine/registry/argument-docs.ts';
import type { geoRows } from './rows.ts';

const unit = oneOf('unit', 'M', 'KM', 'FT', 'MI');
const order = optional(oneOf('order', 'ASC', 'DESC'));
const details = [flag('WITHCOORD'), flag('WITHDIST'), flag('WITHHASH')];
const count = optional(block('count-block', after('COUNT', integer('count')), flag('ANY')));
const aroundMember = [key(), string('member'), double('radius'), unit, ...details, count, order];
const aroundPosition = [
  key(),
  double('longitude'),
  double('latitude'),
  double('radius'),
  unit,
  ...details,
  optional(block('count-block', after('COUNT', integer('count')), since('6.2.0', flag('ANY')))),
  order,
];
const destination = optional(
  oneOf(
    'store',
    after('STORE', shownAs('key', key('storekey', 1))),
    after('STOREDIST', shownAs('key', key('storedistkey', 2))),
  ),
);
const shape = oneOf(
  'by',
  block('circle', after('BYRADIUS', double('radius')), unit),
  block('box', after('BYBOX', double('width')), double('height'), unit),
  since(
    '9.0.0',
    block(
      'polygon',
      after('BYPOLYGON', integer('num-vertices')),
      multiple(block('vertices', double('longitude'), double('latitude'))),
    ),
  ),
);
const center = optional(
  oneOf(
    'from',
    after('FROMMEMBER', string('member')),
    after('FROMLONLAT', block('fromlonlat', double('longitude'), double('latitude'))),
  ),
);

export const geoDocs: DocsOf<typeof geoRows> = {
  geoadd: {
    summary: 'Add members to a geospatial index, or update their positions',
    complexity: 'O(log(N)) per member, N = size of the index',
    history: [['6.2.0', 'options CH, NX and XX']],
    arguments: [
      key(),
      since('6.2.0', optional(oneOf('condition', 'NX', 'XX'))),
      since('6.2.0', flag('CH', 'change')),
      multiple(block('data', double('longitude'), double('latitude'), string('member'))),
    ],
  },
  geodist: {
    summary: 'Return the distance between two members',
    complexity: 'O(1)',
    arguments: [key(), string('member1'), string('member2'), optional(unit)],
  },
  geohash: {
    summary: 'Return the standard geohash strings of members',
    complexity: 'O(1) per member',
    arguments: [key(), optional(multiple(string('member')))],
  },
  geopos: {
    summary: 'Return the longitude and latitude of members',
    complexity: 'O(1) per member',
    arguments: [key(), optional(multiple(string('member')))],
  },
  georadius: {
    summary: 'Find the members within a radius of a point, and optionally store the result',
    complexity: 'O(N+log(M)), N = members near the circle, M = all members',
    history: [
      ['6.2.0', 'option ANY'],
      ['7.0.0', 'units in upper case'],
    ],
    arguments: [...aroundPosition, destination],
  },
  georadius_ro: {
    summary: 'Find members within a radius of a point',
    complexity: 'O(N+log(M)), N = members near the circle, M = all members',
    history: [['6.2.0', 'option ANY']],
    arguments: aroundPosition,
  },
  georadiusbymember: {
    summary: 'Find the members within a radius of another member, and optionally store the result',
    complexity: 'O(N+log(M)), N = members near the circle, M = all members',
    history: [['7.0.0', 'units in upper case']],
    arguments: [...aroundMember, destination],
  },
  georadiusbymember_ro: {
    summary: 'Find members within a radius of another member',
    complexity: 'O(N+log(M)), N = members near the circle, M = all members',
    arguments: aroundMember,
  },
  geosearch: {
    summary: 'Find the members within a circle, a box or a polygon',
    complexity: 'O(N+log(M)), N = members near the shape, M = all members',
    history: [
      ['7.0.0', 'units in upper case'],
      ['9.0.0', 'option BYPOLYGON'],
    ],
    arguments: [key(), center, shape, order, count, ...details],
  },
  geosearchstore: {
    summary: 'Find the members within a circle, a box or a polygon, and store the result',
    complexity: 'O(N+log(M)), N = members near the shape, M = all members',
    history: [
      ['7.0.0', 'units in upper case'],
      ['9.0.0', 'option BYPOLYGON'],
    ],
    arguments: [
      key('destination'),
      key('source', 1),
      center,
      shape,
      order,
      count,
      flag('STOREDIST'),
    ],
  },
};
