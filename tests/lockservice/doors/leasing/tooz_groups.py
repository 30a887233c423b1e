"""Tests of tooz's groups, which are the same for each driver."""

from tooz import coordination


class Groups:
    """For a test case whose `member(name)` returns a started coordinator."""

    def test_members_join_and_leave_a_group(self):
        ann, bob = self.member(b"ann"), self.member(b"bob")
        self.assertRaises(coordination.GroupNotCreated, ann.join_group(b"team").get)
        ann.create_group(b"team").get()
        self.assertRaises(coordination.GroupAlreadyExist, bob.create_group(b"team").get)
        self.assertIn(b"team", bob.get_groups().get())
        for member in (ann, bob):
            member.join_group(b"team").get()
        self.assertRaises(coordination.MemberAlreadyExist, ann.join_group(b"team").get)
        self.assertEqual(ann.get_members(b"team").get(), {b"ann", b"bob"})
        ann.leave_group(b"team").get()
        self.assertRaises(coordination.MemberNotJoined, ann.leave_group(b"team").get)
        self.assertEqual(ann.get_members(b"team").get(), {b"bob"})

    def test_others_see_the_capabilities_of_a_member(self):
        ann, bob = self.member(b"ann"), self.member(b"bob")
        ann.create_group(b"able").get()
        ann.join_group(b"able", {"cores": 2}).get()
        self.assertEqual(bob.get_member_capabilities(b"able", b"ann").get(), {"cores": 2})
        ann.update_capabilities(b"able", {"cores": 4}).get()
        self.assertEqual(bob.get_member_capabilities(b"able", b"ann").get(), {"cores": 4})
        self.assertRaises(coordination.MemberNotJoined, bob.get_member_capabilities(b"able", b"bob").get)

    def test_only_an_empty_group_is_deleted(self):
        ann, bob = self.member(b"ann"), self.member(b"bob")
        ann.create_group(b"brief").get()
        ann.join_group(b"brief").get()
        self.assertRaises(coordination.GroupNotEmpty, bob.delete_group(b"brief").get)
        ann.leave_group(b"brief").get()
        bob.delete_group(b"brief").get()
        self.assertNotIn(b"brief", ann.get_groups().get())
        self.assertRaises(coordination.GroupNotCreated, ann.delete_group(b"brief").get)
