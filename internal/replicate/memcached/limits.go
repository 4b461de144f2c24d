package memcached

// The limits of memcached itself, with the settings that a replica gives it.
const (
	maxKey       = 250
	maxItem      = 1 << 20 // by itemSize
	maxCounter   = 1 << 19 // by itemSize; memcached stores a larger item in pieces, and does not count it
	maxLine      = 16 << 10
	maxWords     = 23 // further words of a line are ignored, except for keys to retrieve
	maxMetaWords = 19
	maxOpaque    = 32                // with the letter O
	maxRelative  = 30 * 24 * 60 * 60 // a larger expiry is a Unix time
)

// The bounds of a replica's own memory.
const (
	maxRetrievalLine = 32 << 20
	// maxOutput is how much a session collects before it sends, apart from the last value.
	maxOutput = 256 << 10
	// maxRun is how many requests a session collects before it executes them. Their values come
	// from one buffer of maxLine bytes, apart from the first value.
	maxRun = 128
	// maxProposal bounds the commands that a session has under way, apart from the last command.
	// A short request, such as touch, can make a command with a large value.
	maxProposal = 256 << 10
	// maxFeed bounds what waits for memcached. Then nothing is applied until the feed has room.
	maxFeed = 64 << 20
	// maxCommand bounds a command that is read from a state.
	maxCommand = 128 << 20
)

// itemSize is what memcached needs for an item on a 64-bit system.
func itemSize(key string, flags uint32, valueSize int) int64 {
	const header, id, terminators = 48, 8, 3
	size := int64(header+id+terminators+len(key)) + int64(valueSize)
	if flags != 0 {
		size += 4
	}
	return size
}
