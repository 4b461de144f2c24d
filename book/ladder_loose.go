package book

// Many orders are alone at their price, far from others, and cancelled before the next such order
// comes. Making and removing nodes would be a fifth of their time. So the newest level for which
// there is no leaf stays out of its tree until another such level is made.
//
// How many nodes are left is part of the state, and which level is loose is not. So none is loose
// unless there is room for nodes with it and without it.

// looseLevel is linked with its neighbours like any level. Invariant: its tree has no leaf for it.
type looseLevel struct {
	level  uint32 // 0: there is none
	key    uint64
	ladder *ladder
}

// is tells whether it is the level of a key.
func (o *looseLevel) is(l *ladder, key uint64) bool {
	return o.level != 0 && o.key == key && o.ladder == l
}

// insertLoose is insert of a level that has no better neighbour in a leaf.
func (p *nodePool) insertLoose(l *ladder, key uint64, level uint32) (better uint32) {
	p.fasten()
	if key > ^l.reach {
		better = p.before(l, key)
	}
	if p.insertions() == 0 || p.leaf(l, key) != 0 {
		p.insertApart(l, key, level)
	} else {
		p.loose = looseLevel{level, key, l}
	}
	return better
}

// fasten puts the loose level into its tree, if there is one.
func (p *nodePool) fasten() {
	if o := &p.loose; o.level != 0 {
		p.insertApart(o.ladder, o.key, o.level)
		o.level = 0
	}
}
